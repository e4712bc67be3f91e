"""What it costs a synced SET that the log is padded to whole sectors: the subject beside itself."""

from typing import List

from comparison import rate_row
from report import Row
from sections import CONNECTIONS, Bench, cleaned_up
from servers import Server


def sectors(bench: Bench) -> List[Row]:
    """The first column pads to 4 KiB, the second to the 512 bytes of a frame."""
    pair = [Server(bench.workspace, f"sectors-{size}", f"{bench.templates[0]} --sector-size {size}",
                   bench.build_dir) for size in (4096, 512)]
    with cleaned_up(pair):
        for server in pair:
            server.start("always")
        rows = []
        for connections in (1, CONNECTIONS):
            load = bench.load(pair, workload="set", keys=bench.scale.keys, pipeline=1,
                              connections=connections, slices=bench.scale.slices,
                              slice_ms=bench.scale.slice_ms, warmup_slices=2)
            rows.append(rate_row("sectors of 4 KiB, beside 512 bytes", f"SET c={connections} P=1",
                                 load.results()))
        return rows
