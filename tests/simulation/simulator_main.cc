// Runs seeds of the cluster simulator; docs/internals/testing.md says what that proves.
//
//   kvorum_simulator [--regions | --shards | --witnesses | --applications[=NAME,...]]
//                    [--first SEED] [--seeds N] [--seed SEED] [--seconds S] [--memory-mib N]
//                    [--trace | --print] [--quiet] [--keep-going]
//
// With --regions or --shards each seed is a world of several clusters. With --applications its
// clients have several connections; names choose a pattern, a fault or a placement for all seeds.
// With --witnesses every world has a witness, not only a quarter. --seed runs that one alone.
// Prints a line for every failed seed, with the command that replays it, then a summary. Exit code
// 0 only if every seed passed and, of 200 or more, every kind of fault has struck.
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "tests/simulation/applications/application_simulation.h"
#include "tests/simulation/campaign.h"
#include "tests/simulation/regions/region_simulation.h"
#include "tests/simulation/shards/shard_simulation.h"

namespace {

using kvorum::simulation::CampaignOptions;
using kvorum::simulation::CampaignResult;
using kvorum::simulation::applications::Focus;

struct Arguments {
  CampaignOptions campaign;
  bool quiet = false;
  bool valid = true;
};

// False if the flag has an unknown name after its "=".
bool choose_applications(const std::string& flag, CampaignOptions& campaign) {
  const size_t equals = flag.find('=');
  const auto focus = Focus::parse(equals == std::string::npos ? "" : flag.substr(equals + 1));
  if (!focus.has_value()) return false;
  campaign.simulate = [focus](uint64_t seed, bool print) {
    return kvorum::simulation::applications::simulate_applications(seed, print, *focus);
  };
  campaign.flag = flag;
  return true;
}

Arguments parse(int count, char** values) {
  Arguments arguments;
  arguments.campaign.seeds = 100;
  for (int i = 1; i < count; ++i) {
    const std::string name = values[i];
    const bool has_value = i + 1 < count;
    if (name == "--trace" || name == "--print") {
      arguments.campaign.print = true;
    } else if (name == "--regions") {
      arguments.campaign.simulate = kvorum::simulation::simulate_regions;
      arguments.campaign.flag = name;
    } else if (name == "--shards") {
      arguments.campaign.simulate = kvorum::simulation::simulate_shards;
      arguments.campaign.flag = name;
    } else if (name == "--witnesses") {
      arguments.campaign.simulate = kvorum::simulation::simulate_witnesses;
      arguments.campaign.flag = name;
    } else if (name == "--applications" || name.starts_with("--applications=")) {
      if (!choose_applications(name, arguments.campaign)) arguments.valid = false;
    } else if (name == "--seed" && has_value) {
      arguments.campaign.first = std::strtoull(values[++i], nullptr, 10);
      arguments.campaign.seeds = 1;
    } else if (name == "--quiet") {
      arguments.quiet = true;
    } else if (name == "--keep-going") {
      arguments.campaign.stop_at_failure = false;
    } else if (name == "--first" && has_value) {
      arguments.campaign.first = std::strtoull(values[++i], nullptr, 10);
    } else if (name == "--seeds" && has_value) {
      arguments.campaign.seeds = std::strtoull(values[++i], nullptr, 10);
    } else if (name == "--seconds" && has_value) {
      arguments.campaign.seconds = std::strtod(values[++i], nullptr);
    } else if (name == "--memory-mib" && has_value) {
      arguments.campaign.memory_limit_mib = std::strtoull(values[++i], nullptr, 10);
    } else {
      arguments.valid = false;
    }
  }
  return arguments;
}

void print_summary(const CampaignResult& result) {
  std::printf("faults:");
  for (const auto& [name, times] : result.met) {
    std::printf("%s %s %llu", name == result.met.begin()->first ? "" : ",", name.c_str(),
                static_cast<unsigned long long>(times));
  }
  for (size_t i = 0; result.met.empty() && i < kvorum::simulation::kFaultCount; ++i) {
    std::printf("%s %s %llu", i == 0 ? "" : ",",
                std::string(kvorum::simulation::kFaultNames[i]).c_str(),
                static_cast<unsigned long long>(result.faults.struck[i]));
  }
  std::printf(
      "\n%llu seeds, %zu failed; %llu operations, %llu records committed, %llu undecided; "
      "%.0f virtual seconds in %.1f s: %.0f times real time, %.0f events/s\n",
      static_cast<unsigned long long>(result.seeds), result.failures.size(),
      static_cast<unsigned long long>(result.operations),
      static_cast<unsigned long long>(result.records),
      static_cast<unsigned long long>(result.undecided), result.virtual_seconds,
      result.real_seconds, result.speed(),
      static_cast<double>(result.events) / result.real_seconds);
}

}  // namespace

int main(int count, char** values) {
  const Arguments arguments = parse(count, values);
  if (!arguments.valid) {
    std::fprintf(
        stderr,
        "usage: kvorum_simulator [--regions | --shards | --witnesses | --applications[=NAME,...]] "
        "[--first SEED] [--seeds N] "
        "[--seed SEED] [--seconds S] [--memory-mib N] [--trace | --print] [--quiet] "
        "[--keep-going]\nNames for --applications:\n%s\n",
        Focus::choices().c_str());
    return 2;
  }
  kvorum::simulation::announce_seed_on_abort();
  size_t failures = 0;
  const CampaignResult result =
      kvorum::simulation::run_campaign(arguments.campaign, [&](const CampaignResult& so_far) {
        if (arguments.quiet) {
          std::printf("seed\n");  // one line for each, for a script that draws a progress bar
        }
        for (; failures < so_far.failures.size(); ++failures) {
          const auto& [seed, what] = so_far.failures[failures];
          std::printf("failed: seed %llu: %s\nreplay: %s\n", static_cast<unsigned long long>(seed),
                      what.c_str(),
                      kvorum::simulation::replay_command(seed, arguments.campaign.flag).c_str());
        }
        std::fflush(stdout);
      });
  print_summary(result);
  bool passed = result.failures.empty();
  if (result.seeds >= kvorum::simulation::kSeedsThatMeetEverything) {
    const auto missed = result.met.empty() ? kvorum::simulation::missed_faults(result.faults)
                                           : kvorum::simulation::missed_events(result.met);
    for (const std::string& name : missed) {
      std::printf("failed: no seed has met: %s\n", name.c_str());
      passed = false;
    }
  }
  return passed ? 0 : 1;
}
