"""What startproject writes, with the MySQL backend."""

import os

DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.mysql",
        "HOST": "127.0.0.1",
        "PORT": os.environ["MYSQL_PORT"],
        "USER": "root",
        "NAME": os.environ["DATABASE"],
    }
}
INSTALLED_APPS = ["shop", *(f"django.contrib.{app}" for app in ("auth", "contenttypes", "sessions"))]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
SECRET_KEY = "a key of the tests"
USE_TZ = True
TIME_ZONE = "UTC"
