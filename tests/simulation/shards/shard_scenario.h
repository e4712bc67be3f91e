// Small stories about shards, told as those about regions are (region_scenario.h).
// Of two shards, a owns the key bar (slot 5061), and b owns foo (12182).
#pragma once

#include <gmock/gmock.h>

#include <map>
#include <memory>

#include "tests/simulation/regions/region_scenario.h"
#include "tests/simulation/shards/shard_sites.h"

namespace kvorum::simulation {

using testing::HasSubstr;
using testing::StartsWith;

class ShardScenario : public RegionScenario {
 public:
  using Adjust = std::function<void(size_t site, server::Options& options)>;

  // Starts the clusters, which are no shards yet.
  explicit ShardScenario(const std::vector<int>& nodes, const Adjust& adjust = nullptr)
      : RegionScenario(nodes) {
    for (Site& each : federation().sites()) {
      configure_as_shard(each);
      each.adjust = [usual = each.adjust, adjust, index = each.index(),
                     secrets = secrets_](server::Options& options) {
        usual(options);
        if (adjust) adjust(index, options);
        if (secrets->contains(index)) options.shard_secret = secrets->at(index);
      };
      each.start();
    }
    run_ms(1500);
  }

  // Makes a and b the shards of a deployment.
  void create() {
    EXPECT_EQ(ask(kA, kCreate), "OK");
    run_ms(200);
  }
  RegionClient at_leader(size_t index) { return {federation(), site(index).leader()->id()}; }
  // The reply for the key foo.
  std::string moved_to_b() { return "-MOVED 12182 " + address_of(site(kB).leader()->id()); }
  // While it is on, the shard takes no changes of users from the others, and gives them none.
  void allow_differences(size_t index, bool allows = true) {
    EXPECT_EQ(
        ask(index, base::concat("CONFIG SET shard-allow-differences ", allows ? "yes" : "no")),
        "OK");
    run_ms(200);
  }
  // In the running nodes and in their files.
  void set_secret(size_t index, std::string_view secret) {
    (*secrets_)[index] = secret;
    for (const auto& each : site(index).nodes()) each->set_option("shard-secret", secret);
  }

  static constexpr std::string_view kCreate = "SHARD CREATE node-11:7000 node-21:7000";

 private:
  using Secrets = std::map<size_t, std::string>;  // by site
  std::shared_ptr<Secrets> secrets_ = std::make_shared<Secrets>();
};

inline void without_secret(size_t, server::Options& options) { options.shard_secret.clear(); }

}  // namespace kvorum::simulation
