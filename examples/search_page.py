#!/usr/bin/env python3
"""Prints the HTML of a shop's search page for the query string of a URL.

  examples/search_page.py HOST:PORT --create
  examples/search_page.py HOST:PORT 'q=creme&kind=food&brand=Maison&sort=cheapest&page=1'

It needs python3-redis. docs/develop/search-page.md explains the commands.
"""

import re
import sys
import unicodedata
from html import escape
from urllib.parse import parse_qs, urlencode

import redis  # type: ignore[import]

Form = dict[str, list[str]]
PRODUCTS = [("Crème brûlée", "food", "Maison", 4.5), ("Crème fraîche", "food", "Alpenhof", 2),
            ("Süße Brötchen", "food", "Alpenhof", 3), ("Jamón ibérico", "food", "Dehesa", 25),
            ("LEGO® castle", "toys", "LEGO", 90), ("USB-C charger", "electronics", "Volt", 19),
            ("T-shirt, 100% cotton", "clothes", "Smith & Sons", 12),
            ("Trainers", "clothes", "Smith & Sons", 60)]
FACETS = ("kind", "brand")
ORDERS = {"cheapest": ["SORTBY", "price", "ASC"], "dearest": ["SORTBY", "price", "DESC"]}
PAGE_SIZE = 5


def folded_words(text: str) -> list[str]:
    """Close to what FOLD does. Suggestions need it, because they keep their accents."""
    letters = unicodedata.normalize("NFKD", text.casefold())
    return re.findall(r"[^\W_]+", "".join(c for c in letters if not unicodedata.combining(c)))


def create(node: redis.Redis) -> None:
    node.execute_command("FT.CREATE", *"shop PREFIX 1 product: SCHEMA name TEXT FOLD kind TAG "
                         "brand TAG price NUMERIC SORTABLE".split())
    node.execute_command("FT.SYNUPDATE", "shop", "shoes", "trainers", "sneakers")
    for number, (name, kind, brand, price) in enumerate(PRODUCTS):
        node.hset(f"product:{number}",
                  mapping={"name": name, "kind": kind, "brand": brand, "price": price})
        node.execute_command("FT.SUGADD", "completions", " ".join(folded_words(name)), 1,
                             "PAYLOAD", name)


def query(text: str, chosen: Form) -> list[object]:
    """What the user has sent is only in the parameters, so it cannot change the query."""
    parts, params = ["$q=>{$text: true; $typos: true}"], ["q", text]
    for facet, values in chosen.items():
        parts.append(f"@{facet}:{{{'|'.join(f'${facet}{at}' for at in range(len(values)))}}}")
        params += [word for at, value in enumerate(values) for word in (f"{facet}{at}", value)]
    return [" ".join(parts), "PARAMS", len(params), *params, "DIALECT", 2]


def link(kind: str, label: str, form: Form) -> str:
    return f'<a class="{kind}" href="?{escape(urlencode(form, doseq=True))}">{escape(label)}</a>'


def facet_links(node: redis.Redis, text: str, chosen: Form, facet: str, form: Form) -> list[str]:
    """A facet's own choice is left out of its counts, or its other values would disappear."""
    others = {name: values for name, values in chosen.items() if name != facet}
    _, *groups = node.execute_command(
        "FT.AGGREGATE", "shop", *query(text, others), "GROUPBY", 1, f"@{facet}",
        "REDUCE", "COUNT", 0, "AS", "count", "SORTBY", 4, "@count", "DESC", f"@{facet}", "ASC")
    return [link(facet, f"{value} ({count})", form | {facet: [value], "page": []})
            for _, value, _, count in groups if value]


def did_you_mean(node: redis.Redis, text: str) -> list[str]:
    unknown = node.execute_command("FT.SPELLCHECK", "shop", "$q=>{$text: true; $prefix: false}",
                                   "DISTANCE", 2, "PARAMS", 2, "q", text, "DIALECT", 2)
    best = {word: corrections[0][1] for _, word, corrections in unknown if corrections}
    meant = " ".join(best.get(word, word) for word in folded_words(text))
    return [f"<p>Did you mean {link('meant', meant, {'q': [meant]})}?</p>"] if best else []


def render(node: redis.Redis, form: Form) -> str:
    text, order, number = (form.get(name, [""])[0][:200] for name in ("q", "sort", "page"))
    page = int(number) if re.fullmatch(r"[1-9][0-9]{0,3}", number) else 1
    chosen = {facet: form[facet][:20] for facet in FACETS if facet in form}
    total, *found = node.execute_command(
        "FT.SEARCH", "shop", *query(text, chosen), *ORDERS.get(order, []),
        "LIMIT", (page - 1) * PAGE_SIZE, PAGE_SIZE, "RETURN", 2, "name", "price",
        "HIGHLIGHT", "FIELDS", 1, "name", "TAGS", "<mark>", "</mark>", "ESCAPE", "HTML")
    lines = [f'<form><input name="q" value="{escape(text)}"></form>']
    if prefix := " ".join(folded_words(text))[:40]:
        names = node.execute_command("FT.SUGGET", "completions", prefix, "WITHPAYLOADS") or []
        lines += [link("completion", name, {"q": [name]}) for name in names[1::2]]
    lines += [f"<p>{total} found</p>", *([] if total else did_you_mean(node, text)), "<ol>"]
    for fields in found[1::2]:
        product = dict(zip(fields[::2], fields[1::2]))
        # The server has escaped the name, and has then added the marks.
        lines.append(f"<li>{product['name']} <data>{escape(product['price'])}</data></li>")
    lines.append("</ol>")
    for facet in FACETS:
        lines += facet_links(node, text, chosen, facet, form)
    lines += [link("sort", name, form | {"sort": [name], "page": []}) for name in ORDERS]
    lines += [link("page", str(other), form | {"page": [str(other)]})
              for other in (page - 1, page + 1) if 0 <= (other - 1) * PAGE_SIZE < total]
    return "\n".join(lines)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    server = redis.Redis.from_url(f"redis://{sys.argv[1]}", decode_responses=True)
    if sys.argv[2] == "--create":
        create(server)
    else:
        print(render(server, parse_qs(sys.argv[2])))
