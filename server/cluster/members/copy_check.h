// Keeps a copy of a cluster away from its original's regions, source and archive. The log has the
// addresses at which the data last ran. If all have changed, the leader looks for the original
// there, and logs the result. docs/internals/replication.md, Copies. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/members/member_links.h"
#include "server/cluster/members/original_search.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/persistence/outside_use.h"

namespace kvorum::server {

class Node;

class CopyCheck {
 public:
  CopyCheck(Node& node, const ClusterView& cluster, const MemberLinks& member_links,
            StartProbe& probe, const Whereabouts& whereabouts)
      : node_(node),
        cluster_(cluster),
        member_links_(member_links),
        probe_(probe),
        whereabouts_(whereabouts) {}

  // REQUIRES: the cluster has started.
  void tick();
  void options_changed() { listed_at_review_.reset(); }
  // True while the leader has yet to log what it knows. The members' addresses must stay until
  // then, as they may be all that says where the original runs.
  [[nodiscard]] bool must_save() const;

  [[nodiscard]] OutsideUse use_of_regions() const;
  [[nodiscard]] OutsideUse use_of_source() const;
  [[nodiscard]] OutsideUse use_of_archive() const;
  // The place that the option archive names has nothing of the original, so a copy may use it.
  void adopt_archive();

 private:
  struct Stored {
    std::vector<std::string> addresses;
    std::set<std::string, std::less<>> marks = {};
    bool operator==(const Stored&) const = default;
  };

  [[nodiscard]] std::string_view logged_text() const;
  void reload_from_log();
  [[nodiscard]] std::string to_text(const Stored& stored) const;
  void save();
  void refresh_addresses();
  [[nodiscard]] std::vector<std::string> find_own_addresses() const;
  [[nodiscard]] bool runs_the_search() const;
  void search();
  void update_addresses_and_marks();
  [[nodiscard]] OutsideUse use_of(std::string_view mark) const;
  [[nodiscard]] std::string mark_of_own_archive() const;

  Node& node_;
  const ClusterView& cluster_;
  const MemberLinks& member_links_;
  StartProbe& probe_;
  const Whereabouts& whereabouts_;
  std::string read_text_;         // logged_text() when it was last read or written
  std::optional<Stored> logged_;  // what read_text_ says
  std::optional<Stored> stored_;  // may be ahead of the log; nullopt: go by the members
  // MemberLinks::reviews() when the two lists below were made; nullopt: they are outdated.
  std::optional<uint64_t> listed_at_review_;
  std::vector<std::string> member_addresses_, own_addresses_;
  std::optional<OriginalSearch> search_;
  bool may_be_copy_ = true;
  bool has_searched_ = false;
  // This process has led at the stored addresses, so later ones (CONFIG SET port) are no copy's.
  bool has_led_at_stored_addresses_ = false;
};

}  // namespace kvorum::server
