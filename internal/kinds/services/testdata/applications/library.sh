#!/bin/sh
set -e
post() { curl -sf -d "$2" "$BASE_URL$1"; }
book=$(post /books 'title=Emma&copies=3')
loan=$(post "/books/$book/borrow" reader=ada)
post "/books/$book/rename" title=Persuasion
post "/loans/$loan/return" ''
post /visits ''
curl -sf "$BASE_URL/books/$book"
