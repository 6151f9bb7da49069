"""Prints the orders that charge.py has charged. It is the command of --check."""

import sqlite3

for (order,) in sqlite3.connect("shop.db").execute("select id from charges"):
    print(order)
