"""The faults. Each round has one of the links and one of the processes at once."""

import struct
import time

from harness.regions import wait_for

HOUR_NS = 3600 * 10**9


class WrongClock:
    """The time of day of all nodes of a region; see ../shifted_clock.cc."""

    def __init__(self, region, library, path):
        self._path = path
        path.write_bytes(bytes(8))
        for node in region.nodes:
            node.environment = {"LD_PRELOAD": library, "KVORUM_CLOCK_FILE": str(path)}

    def shift(self, nanoseconds):
        with open(self._path, "r+b") as file:  # in place, as the nodes have mapped it
            file.write(struct.pack("q", nanoseconds))


class Nemesis:
    """For regions of several nodes."""

    def __init__(self, regions, clock, chance, say):
        self._regions = regions
        self._clock = clock
        self._random = chance
        self._say = say

    def play_deck(self):
        """Every kind of fault once. Afterwards all links are whole and all nodes run."""
        decks = self._link_faults(), self._process_faults()
        for deck in decks:
            self._random.shuffle(deck)
        for faults in zip(*decks):
            for fault in faults:
                self._say(fault())
            self._check_service()
            time.sleep(self._random.uniform(0.2, 1.2))
            for link in self._regions.links.values():
                link.heal()
            for region in self._regions.all:
                region.start()
            self._say("healed")
            time.sleep(self._random.uniform(0, 0.5))
        hours = self._random.uniform(-2, 2)
        self._clock.shift(int(hours * HOUR_NS))
        self._say(f"the wrong clock is now {hours:+.2f} hours off")

    def _link_faults(self):
        return [self._cut_link, self._silence_link, self._isolate_region]

    def _process_faults(self):
        return [self._kill_leaders, self._kill_region, self._stop_leader]

    def _check_service(self):
        """Each region that runs takes writes, whatever has become of the others."""
        for region in self._regions.all:
            if any(node.process for node in region.nodes):
                wait_for(lambda: region.ask("SET", f"alive:{region.name}", "yes"),
                         f"{region.name} takes a write", timeout_s=30)

    def _some_link(self):
        return self._random.choice(list(self._regions.links.items()))

    def _cut_link(self):
        names, link = self._some_link()
        link.cut()
        return f"cut: {' - '.join(names)}"

    def _silence_link(self):
        names, link = self._some_link()
        link.silence()
        return f"silent: {' - '.join(names)}"

    def _isolate_region(self):
        region = self._random.choice(self._regions.all)
        for link in self._regions.links_of(region):
            link.cut()
        return f"cut off: {region.name}"

    def _kill(self, nodes):
        for node in nodes:
            node.check_alive()
            node.kill()
        return f"killed: {', '.join(node.name for node in nodes)}"

    def _kill_leaders(self):
        return self._kill([each.leader() for each in self._random.sample(self._regions.all, 2)])

    def _kill_region(self):
        return self._kill(self._random.choice(self._regions.all).nodes)

    def _stop_leader(self):
        node = self._random.choice(self._regions.all).leader()
        node.stop()
        return f"stopped: {node.name}"


class LeaderlessNemesis(Nemesis):
    """For five single nodes with majority quorums: two are away, and the other three serve."""

    def _link_faults(self):
        return [self._choose_two] * 3

    def _process_faults(self):
        return [self._kill_two, self._cut_off_two, self._stop_one_and_silence_one]

    def _choose_two(self):
        self._away = self._random.sample(self._regions.all, 2)
        return f"away: {', '.join(region.name for region in self._away)}"

    def _check_service(self):
        present = [region for region in self._regions.all if region not in self._away]
        for writer, reader in zip(present, present[1:] + present[:1]):
            key, value = f"alive:{writer.name}", b"%d" % self._random.getrandbits(60)
            wait_for(lambda: writer.ask("SET", key, value), f"{writer.name} takes a write", 30)
            shown = wait_for(lambda: [reader.ask("GET", key)], f"{reader.name} answers", 30)
            assert shown == [value], f"{reader.name} shows {shown} for {key}, not {value}"

    def _kill_two(self):
        return self._kill([region.nodes[0] for region in self._away])

    def _cut_off_two(self):
        for region in self._away:
            for link in self._regions.links_of(region):
                link.cut()
        return "both are cut off"

    def _stop_one_and_silence_one(self):
        self._away[0].leader().stop()
        for link in self._regions.links_of(self._away[1]):
            link.silence()
        return "the first is stopped, the links of the second are silent"
