// The members of one object, in order and by name. It holds views of the text. One thread.
#pragma once

#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"

namespace kvorum::json {

class Members {
 public:
  struct Member {
    std::string_view name;  // with its quotes
    std::string_view value;
  };

  // A repeated name keeps its first place and its last value.
  explicit Members(std::string_view object);

  const std::vector<Member>& in_order() const { return members_; }
  // Null if there is none.
  Member* find(std::string_view name);

 private:
  std::vector<Member> members_;
  absl::flat_hash_map<absl::string_view, size_t> places_;
};

}  // namespace kvorum::json
