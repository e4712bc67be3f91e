"""How memory_forms.py describes an expensive command, and how that becomes a request.

A form is a list of parts: text, which is split at spaces, bytes, which are one word, or one of
Many, Long and Dump. These marks are replaced in it:

  {i}       100 in the first repetition, then 101, and so on
  {index}   1000000 in the first repetition, and so on; such a form is repeated many thousand times
  {n}       in Many: 0000 in the first item, and so on
  {pad}     what makes a number as long as the elements of the data set
  {target}  the port of a server that takes keys
  {dir}     an empty directory

The elements of a data set are numbered from 1000000. So `{index}{pad}` names one of them, and so
does `{i}{n}{pad}`. {i} and {index} are as long as their values, so that they can be replaced in a
request that is already encoded.
"""

import dataclasses
import functools
from typing import NamedTuple

FIRST_I, FIRST_INDEX = 100, 1_000_000
# Just below max-bulk-bytes and max-record-bytes, which are 7 MiB with a memory-limit of 128 MiB.
REQUEST_BYTES = 6_000_000
# Each argument takes memory beside its text. Without this allowance, a client with short arguments
# would be evicted before its command runs.
WORD_BYTES = 16


class Many(NamedTuple):
    """The words of `item`, as often as they fit into the request."""
    item: str
    most: int = 10**9
    counted: bool = False  # the number of items comes first
    request_bytes: int = REQUEST_BYTES


class Long(NamedTuple):
    """One word that fills the request."""
    unit: str = "v"
    prefix: str = ""
    suffix: str = ""
    request_bytes: int = REQUEST_BYTES


class Dump(NamedTuple):
    """The reply to a command such as DUMP."""
    command: str


@dataclasses.dataclass(frozen=True)
class Form:
    parts: tuple
    times: int  # in a pipeline, and in a transaction
    loops: int  # in a script
    removes: bool = False  # it only removes data: it must do so, even at a full node
    steady: bool = False  # it is as expensive on the data that it leaves behind
    lingers: bool = False  # it leaves something behind that is not in the digest
    before: tuple = ()  # commands for the same connection
    others: tuple = ()  # for each node: clients that send one command and then read nothing
    tolerates: str = ""  # a regular expression for errors that are right for this form
    modes: tuple = ()  # empty: all that the command allows
    name: str = ""  # empty: that of its first words

    def __str__(self):
        return " ".join(map(describe, self.parts))


def describe(part):
    if isinstance(part, bytes):
        return repr(part[-45:])[1:]
    return part if isinstance(part, str) else f"{type(part).__name__}({repr(part[0][:30])[1:-1]})"


def form(*parts, times=None, loops=None, **options):
    short = any(isinstance(part, str) and "{index}" in part for part in parts)
    loops = loops or times or (200_000 if short else 40)
    return Form(parts, times or (20_000 if short else 8), loops, **options)


def removal(*parts, **options):
    return form(*parts, removes=True, **options)


@dataclasses.dataclass(frozen=True)
class DataSet:
    name: str
    # Lua that adds the elements `first` to `first + count - 1`; see FILL in memory_forms_test.py.
    add: str
    forms: list
    element_bytes: int = 7
    setup: tuple = ()  # commands before the first element

    @property
    def pad(self):
        return "v" * (self.element_bytes - len(str(FIRST_INDEX)))


def encode_words(words):
    return b"".join([b"$%d\r\n%s\r\n" % (len(word), word) for word in words])


@functools.lru_cache(maxsize=16)
def expand_many(many, pad, shares, most_words):
    item = many.item.replace("{pad}", pad).encode()
    words = item.split()
    size = len(encode_words(item.replace(b"{n}", b"00000").split())) + WORD_BYTES * len(words)
    count = max(1, min(many.most, many.request_bytes // shares // size, most_words // len(words)))
    if b"{n}" in item:
        encoded = encode_words(word.replace(b"{n}", b"%04d" % number)
                               for number in range(count) for word in words)
    else:
        encoded = encode_words(words) * count
    prefix = [b"%d" % count] if many.counted else []
    return len(prefix) + count * len(words), encode_words(prefix) + encoded


def encode(parts, marks, ask, shares=1, most_words=4_000_000):
    """The request, still with {i} and {index}. `shares` such requests fill one."""
    count, encoded = 0, []
    for part in parts:
        if isinstance(part, Many):
            length, piece = expand_many(part, marks["{pad}"], shares, most_words)
        else:
            words = words_of(part, marks, ask, shares)
            length, piece = len(words), encode_words(words)
        count += length
        encoded.append(piece)
    return b"*%d\r\n" % count + b"".join(encoded)


def words_of(part, marks, ask, shares):
    if isinstance(part, bytes):
        return [part]
    if isinstance(part, Dump):
        return [ask(*part.command.split())]
    if isinstance(part, Long):
        units = part.request_bytes // shares // len(part.unit)
        return [(part.prefix + part.unit * units + part.suffix).encode()]
    for mark, value in marks.items():
        part = part.replace(mark, value)
    return part.encode().split()


def repetition(request, number):
    assert b"{i}" not in request or FIRST_I + number < 1000, "{i} has three digits"
    return (request.replace(b"{i}", b"%d" % (FIRST_I + number))
            .replace(b"{index}", b"%d" % (FIRST_INDEX + number)))
