"""Django's session middleware in two regions: a session begins in one, and goes on in the other."""

import os

import django
import redis
from django.conf import settings
from django.http import HttpResponse
from django.test import Client, override_settings
from django.urls import path

URLS = [os.environ["FIRST_URL"], os.environ["SECOND_URL"]]
settings.configure(
    SECRET_KEY="test", ALLOWED_HOSTS=["testserver"], ROOT_URLCONF=__name__,
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
    CACHES={url: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url} for url in URLS})
django.setup()


def add(request, item):
    request.session["cart"] = request.session.get("cart", "") + item
    return HttpResponse(request.session["cart"])


def log_out(request):
    request.session.flush()
    return HttpResponse()


urlpatterns = [path("add/<item>", add), path("logout", log_out)]


def visit(browser, url, page):
    """Returns when the other region has what was written."""
    with override_settings(SESSION_CACHE_ALIAS=url):
        body = browser.get(page).content.decode()
    assert redis.Redis.from_url(url).execute_command("REGION", "WAIT", 1, 30_000) == 1
    return body


for here, there in (URLS, URLS[::-1]):
    user, copy = Client(), Client()
    carts = [visit(user, url, f"/add/{item}") for url, item in zip((here, there, here), "abc")]
    assert carts == ["a", "ab", "abc"], carts
    copy.cookies["sessionid"] = user.cookies["sessionid"].value
    visit(user, there, "/logout")
    assert visit(copy, here, "/add/d") == "d", "the session has outlasted the logout"
