// Which conflicts one region has to report and which it may, from the order of its log
// (docs/internals/region-protocol.md, Conflicts).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/regions/record_book.h"

namespace kvorum::simulation {

struct ConflictPlace {
  bool operator==(const ConflictPlace&) const = default;
  bool operator<(const ConflictPlace& other) const;

  int database = 0;
  std::string key;
  std::optional<std::string> element;  // nullopt: the whole key
};

struct ListedConflict {
  bool operator==(const ListedConflict&) const = default;
  bool operator<(const ListedConflict& other) const;

  ConflictPlace place;
  storage::RegionStamp loser;
  storage::RegionStamp winner;  // zeros: the change was refused
};

[[nodiscard]] std::string describe(const ListedConflict& conflict);

class ConflictModel {
 public:
  explicit ConflictModel(const RecordBook& book) : book_(book) {}

  void made(const MadeRecord& record);
  // Records that are logged in one. `shown`: the contents before them. `merging`: they lag
  // behind the log, so it is not known which values are other ones.
  void arrived(const std::vector<const MadeRecord*>& batch, const storage::ModelContents& shown,
               bool merging);

  [[nodiscard]] const std::set<ListedConflict>& required() const { return required_; }
  // Why a conflict that this region has lost is none; empty: it may be one.
  [[nodiscard]] std::string objection(const ListedConflict& conflict) const;

 private:
  struct Memory {
    storage::RegionStamp change, overwrite;  // the newest of this region
  };
  enum class Differs : uint8_t { kNo, kYes, kPerhaps };

  [[nodiscard]] static Differs differs(const storage::SharedChange& winner,
                                       const ConflictPlace& place,
                                       const storage::ModelContents& shown);
  void overwritten(const ConflictPlace& place, const MadeRecord& winner, Differs value);
  [[nodiscard]] std::string objection_to_refusal(const ListedConflict& conflict,
                                                 const MadeRecord& loser) const;

  const RecordBook& book_;
  std::map<ConflictPlace, Memory> memory_;
  std::set<ListedConflict> required_, possible_;
  std::set<ListedConflict> same_value_;  // they would be conflicts, if the values differed
};

}  // namespace kvorum::simulation
