"""Patterns that load or remove a script on one connection, and use it on another."""

import hashlib
from functools import partial

from cluster.probes import expect
from placements.pattern import Pattern, Round

# Each is tried as the first command after a change, as one may wait where another does not.
USES = ("exists", "evalsha", "evalsha_ro")


def loaded(each: Round, use: str) -> None:
    loader, user = each.clients()
    sha = loader.call("SCRIPT", "LOAD", f"return 1 -- {each.key}")
    if use == "exists":
        expect("SCRIPT EXISTS after SCRIPT LOAD", user.call("SCRIPT", "EXISTS", sha), [1])
    else:
        expect(f"{use} after SCRIPT LOAD", user.call(use, sha, 0), 1)


def flushed(each: Round) -> None:
    (flusher,) = each.clients()
    script = f"return 1 -- {each.key}"
    sha = hashlib.sha1(script.encode()).hexdigest()
    users = [each.connect_to(site) for site in each.sites]
    for use in USES:
        for user in users:
            user.send(("SCRIPT", "LOAD", script), ("EVAL_RO", script, 0))
        for user in users:
            user.replies()
        flusher.call("SCRIPT", "FLUSH")
        for user in reversed(users):  # the far follower first
            if use == "exists":
                expect("SCRIPT EXISTS after SCRIPT FLUSH", user.call("SCRIPT", "EXISTS", sha), [0])
            else:
                expect(f"{use} after SCRIPT FLUSH", user.error_code(use, sha, 0), "NOSCRIPT")


def function_replaced(each: Round) -> None:
    loader, user = each.clients()
    for version in 1, 2:
        library = (
            f"#!lua name={each.key}\nredis.register_function{{function_name='{each.key}', "
            f"callback=function() return {version} end, flags={{'no-writes'}}}}"
        )
        loader.call("FUNCTION", "LOAD", "REPLACE", library)
        expect("FCALL_RO after FUNCTION LOAD", user.call("FCALL_RO", each.key, 0), version)
    loader.call("FUNCTION", "DELETE", each.key)
    expect("FCALL_RO after FUNCTION DELETE", user.error_code("FCALL_RO", each.key, 0), "ERR")


PATTERNS = {
    **{f"load-then-{use}": Pattern(partial(loaded, use=use), "loader user") for use in USES},
    "flush": Pattern(flushed, "flusher", rounds=1, exclusive=True),
    "function-replaced": Pattern(function_replaced, "loader user", rounds=1),
}
