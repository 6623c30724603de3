"""The shop's own code: a Flask application for gunicorn, and its jobs for Celery.

The file FAULTS/payments exists while the payment provider is down, and BROKEN marks a bad release.
"""

import contextlib
import os
import time

import psycopg2
from celery import Celery, signals
from flask import Flask

JOB_S = 2
MAIL_EVERY = 8  # one order of so many gets a mail

web = Flask("shop")
jobs = Celery("shop", broker=os.environ["BROKER"])
jobs.conf.beat_schedule = {"report": {"task": "report", "schedule": 5}}


def execute(statement, *values):
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE"])) as connection, connection:
        connection.cursor().execute(statement, values)


def note(*words):
    with open(os.environ["RECORD"], "a", encoding="ascii") as record:
        print(*words, os.environ["REGION"], time.time(), file=record)


def call_payment_provider():
    if os.path.exists(f"{os.environ['FAULTS']}/payments"):
        raise ConnectionError("the payment provider is down")


@web.before_request
def fail_in_a_bad_release():
    return ("bad release", 500) if os.environ.get("BROKEN") else None


@web.get("/")
def front_page():
    return "welcome"


@web.get("/health")
def health():
    execute("select 1")
    call_payment_provider()
    return "ok"


@web.post("/orders/<int:number>")
def order(number):
    call_payment_provider()
    execute("insert into orders values (%s)", number)
    if number % MAIL_EVERY == 0:
        send_mail.delay(number)
        note("queued", number)
    return "thank you"


@jobs.task(name="send_mail", autoretry_for=(psycopg2.Error,), default_retry_delay=3, max_retries=100)
def send_mail(number):
    note("began", number)
    execute("update orders set is_mailed = true where id = %s", number)
    time.sleep(JOB_S)
    note("finished", number)


@signals.before_task_publish.connect(sender="report")
def note_schedule(**_):
    note("scheduled", 0)


@jobs.task(name="report")
def report():
    note("reported", 0)
