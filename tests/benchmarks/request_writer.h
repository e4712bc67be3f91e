#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/benchmarks/options.h"

namespace kvorum::load {

// Writes the requests of one workload. Two writers with the same options write the same bytes, so
// every target sees the same keys and values in the same order.
class RequestWriter {
 public:
  explicit RequestWriter(const Options& options);

  void append_request(std::string& out);
  // Some requests of Options::command have been written, and the others have not.
  bool inside_sequence() const { return next_step_ != 0; }

 private:
  // A word of Options::command that has a number in it.
  struct NumberedWord {
    std::string before;  // what is sent between the numbered word before and this one
    std::string prefix;
    uint64_t offset = 0;
    std::string suffix;
  };

  // One request of Options::command.
  struct Step {
    std::vector<NumberedWord> numbered;
    std::string rest;
  };

  void parse_command(const std::string& command);
  void add_step(const std::vector<std::string>& words);
  void append_step(std::string& out);
  uint64_t next_random();
  uint64_t next_key();
  void append_key_argument();
  void append_value_argument();

  const uint64_t keys_;
  const uint64_t key_size_;
  const uint64_t value_size_;
  const std::string key_prefix_;
  const bool sequential_;
  std::vector<Step> steps_;  // if there are none, shape_ is sent
  size_t next_step_ = 0;
  uint64_t number_ = 0;           // of the running sequence
  std::string shape_;             // a whole request with every key digit '0'
  std::vector<size_t> key_ends_;  // offsets in shape_ just past each key
  std::vector<size_t> value_begins_;
  std::string value_pool_;  // values are cut from here: cheap, yet hard to compress
  uint64_t random_state_;
  uint64_t next_sequential_ = 0;
};

}  // namespace kvorum::load
