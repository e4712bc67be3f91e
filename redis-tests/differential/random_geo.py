"""Random commands on positions around one place, from meters to continents, valid and not.

No shape reaches over a pole, and no two members are at the same position: there the servers differ
(docs/reference/commands.md, "Geo").
"""

import math
import random
from typing import List

from harness.step import Step, command

KEYS = ["few", "many", "many", "many"]
UNITS = {"m": 1, "KM": 1000, "ft": 0.3048, "mi": 1609.34}
METERS_PER_DEGREE = 111_226


class _Region:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.longitude = rng.choice([0, 180, rng.uniform(-180, 180)])
        self.latitude = rng.choice([0, 66, 80, 85, rng.uniform(0, 85)]) * rng.choice([1, -1])
        self.degrees = min(10 ** rng.uniform(-2, 2), (90 - abs(self.latitude)) / 3)

    def point(self) -> str:
        east = self.degrees * self.rng.uniform(-1, 1) / math.cos(math.radians(self.latitude))
        south, north = self.latitude - self.degrees, self.latitude + self.degrees
        latitude = self.rng.uniform(max(south, -85.05), min(north, 85.05))
        return f"{(self.longitude + east + 180) % 360 - 180} {latitude}"

    def lengths(self, count: int) -> str:
        unit = self.rng.choice(list(UNITS))
        most = count * self.degrees * METERS_PER_DEGREE / UNITS[unit]
        return " ".join([str(most * self.rng.random() ** 2) for _ in range(count)] + [unit])

    def member(self) -> str:
        return f"m{self.rng.randrange(12)}"

    def options(self, *more: str) -> str:
        count = self.rng.randint(1, 9)
        choices = ["ASC", "DESC", f"COUNT {count} ANY", *more]
        return " ".join(self.rng.sample(choices, self.rng.randint(0, 3)))

    def fill(self) -> List[str]:
        points = [f"{self.point()} m{number}" for number in range(150)]
        many, few = " ".join(points), " ".join(points[:10])
        return ["DEL few many", f"GEOADD many {many}", f"GEOADD few {few}"]

    def line(self) -> str:
        pick = self.rng.choice
        key = pick(KEYS)
        center = pick([f"FROMMEMBER {self.member()}", f"FROMLONLAT {self.point()}"])
        shape = pick([f"BYRADIUS {self.lengths(1)}", f"BYBOX {self.lengths(2)}"])
        details = self.options("WITHDIST", "WITHCOORD", "WITHHASH", "COUNT 5")
        ending = pick([details, self.options("STORE found", "STOREDIST found")])
        suffix = pick(["", "", "_RO"])
        return pick(
            [
                f"GEOADD {key} {pick(['', 'NX', 'XX CH', 'CH'])} {self.point()} {self.member()}",
                f"{pick(['GEOPOS', 'GEOHASH', 'GEODIST'])} {key} {self.member()} {self.member()}",
                f"GEOSEARCH {key} {center} {shape}",
                f"GEOSEARCH {key} {shape} {details} {center}",
                f"GEOSEARCHSTORE found {key} {center} {shape} {self.options('STOREDIST')}",
                f"GEORADIUS{suffix} {key} {self.point()} {self.lengths(1)} {ending}",
                f"GEORADIUSBYMEMBER{suffix} {key} {self.member()} {self.lengths(1)} {ending}",
                "ZRANGE found 0 -1 WITHSCORES",
            ]
        )


def geo(rng: random.Random, length: int) -> List[Step]:
    steps: List[Step] = []
    while len(steps) < length:
        region = _Region(rng)
        steps += [command(*line.encode().split()) for line in region.fill()]
        for _ in range(50):
            words = region.line().encode().split()
            if rng.random() < 0.05:
                del words[rng.randrange(2, len(words))]
            steps.append(command(*words))
    return steps
