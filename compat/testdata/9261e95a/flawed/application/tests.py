"""The application's tests. The show gets a new id each time, and the stored run and baseline must still fit."""

import os
from urllib.request import urlopen


def post(path):
    with urlopen(os.environ["BASE_URL"] + path, data=b"") as answer:
        return answer.read().decode()


show = post("/shows")
assert post(f"/shows/{show}/bookings") == "booked"
