// A reader holds a pin for as long as it needs a part of the log, or a snapshot. Retention
// (retention.h) looks at the pins that still exist. Belongs to the loop.
#pragma once

#include <memory>
#include <vector>

#include "storage/disk/types.h"

namespace kvorum::server {

template <class Value>
class Pins {
 public:
  // The holder may change the value. A pin may outlive this object.
  [[nodiscard]] std::shared_ptr<Value> add(Value value) {
    std::erase_if(pins_, [](const auto& each) { return each.expired(); });
    auto pin = std::make_shared<Value>(std::move(value));
    pins_.emplace_back(pin);
    return pin;
  }
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const auto& each : pins_) {
      if (const auto pin = each.lock()) visit(*pin);
    }
  }

 private:
  std::vector<std::weak_ptr<Value>> pins_;
};

// Keeps the records after this one, as long as the disk has room.
using LogPin = std::shared_ptr<storage::Lsn>;

}  // namespace kvorum::server
