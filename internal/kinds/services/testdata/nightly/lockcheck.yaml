backend: postgres
once: true
program: [sh, nightly.sh]
setup: psql -q "{url}" -c "CREATE TABLE invoices (id serial, number int)"
