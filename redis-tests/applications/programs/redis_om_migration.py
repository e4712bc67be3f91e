"""Each run is one release of an application, whose second release adds a tenant to its models."""

import os
import sys

RELEASE, os.environ["REDIS_OM_URL"] = sys.argv[1:]  # the library reads it when it is imported

from redis_om import Field, HashModel, JsonModel, Migrator  # noqa: E402

HAS_TENANTS = RELEASE == "2"


class Customer(HashModel):
    name: str = Field(index=True)
    if HAS_TENANTS:
        tenant: str = Field(index=True, default="nobody")


class Order(JsonModel):
    name: str = Field(index=True)
    if HAS_TENANTS:
        tenant: str = Field(index=True, default="nobody")


def expect_names(query, expected):
    found = sorted(each.name for each in query.all())
    assert found == expected, f"{query.query} finds {found}"


Migrator().run()
for model in Customer, Order:
    if HAS_TENANTS:
        model(name="ada", tenant="north").save()
        model(name="bob", tenant="south").save()
        expect_names(model.find(model.tenant == "north"), ["ada"])
        expect_names(model.find(), ["ada", "bob", "old"])
    else:
        model(name="old").save()
        expect_names(model.find(model.name == "old"), ["old"])
