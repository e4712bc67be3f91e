"""Redis OM saves and changes a hash and a document at one node, and searches them at the other."""

import os

import steps

# The library reads this when it is imported.
os.environ["REDIS_OM_URL"] = steps.URLS[0]

from redis_om import Field, HashModel, JsonModel, Migrator, get_redis_connection  # noqa: E402

WRITER, READER = (get_redis_connection(url=url) for url in steps.URLS)


class Customer(HashModel):
    number: int = Field(index=True, sortable=True)
    state: str = Field(index=True)
    title: str = Field(index=True, full_text_search=True)


class Order(JsonModel):
    number: int = Field(index=True, sortable=True)
    state: str = Field(index=True)
    title: str = Field(index=True, full_text_search=True)


def is_found(model, number):
    model.Meta.database = READER
    wanted = (model.number == number) & (model.state == "on-its-way") & (model.title % "book")
    found = [each.number for each in model.find(wanted).sort_by("-number").all()]
    outdated = model.find((model.number == number) & (model.state == "new")).count()
    return found == [number] and outdated == 0


def step(number):
    for model in Customer, Order:
        model.Meta.database = WRITER
        entity = model(number=number, state="new", title="Two books").save()
        entity.update(state="on-its-way")
        assert is_found(model, number), f"a search does not show the saved {model.__name__}"


Migrator().run()
steps.run(step, lambda number: is_found(Customer, number) and is_found(Order, number))
