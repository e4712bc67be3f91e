// The secrets with which nodes, or regions, authenticate. There are two while a new one is rolled
// out: a node accepts both, and dials with the other one after a refusal. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "server/engine/options/options.h"

namespace kvorum::server {

// The current one first.
using Secrets = std::vector<std::string>;

inline Secrets valid_secrets(const std::string& current, const std::string& previous) {
  if (current.empty() || previous.empty() || previous == current) return {current};
  return {current, previous};
}

inline Secrets cluster_secrets(const Options& options) {
  return valid_secrets(options.cluster_secret, options.cluster_previous_secret);
}

// Which of the valid secrets a dialling node proves.
class SecretChoice {
 public:
  [[nodiscard]] std::string current(const Secrets& valid) const {
    return valid[refusals_ % valid.size()];
  }
  // Call it after a refusal. False: each secret has been tried.
  bool try_next(const Secrets& valid) { return ++refusals_ % valid.size() != 0; }

 private:
  size_t refusals_ = 0;
};

// True if a secret is no longer valid. The other end of each connection must then prove a valid
// one.
inline bool any_withdrawn(const Secrets& before, const Secrets& now) {
  return std::ranges::any_of(before, [&](const std::string& each) {
    return !each.empty() && std::ranges::count(now, each) == 0;
  });
}

}  // namespace kvorum::server
