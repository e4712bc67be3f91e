// Disks of a few times the data, and disks that other programs fill and empty again.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "resp/reply_reader.h"
#include "resp/request.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// Overwrites some keys for ever, one after the other, and reports how each write ended.
class Writer {
 public:
  struct Settings {
    Endpoint endpoint = 0, node = 0;
    int keys = 0;
    size_t value_bytes = 0;
    int64_t pause_us = 0;
  };
  // When it was sent, how long it took, and the answer; "closed" with the connection.
  using Told = std::function<void(int64_t sent_us, int64_t took_us, const std::string& answer)>;

  Writer(World& world, const Settings& settings, Told told)
      : world_(world), settings_(settings), told_(std::move(told)) {
    dial();
  }

 private:
  void dial() {
    ConnectionEnd end;
    end.connected = [this] { write(); };
    end.received = [this](std::string bytes) {
      reader_.feed(bytes);
      resp::Reply reply;
      while (reader_.next(reply) == resp::ReplyReader::Result::kReply) {
        tell(reply.text);
        world_.queue.at(world_.now_us() + settings_.pause_us, [this] { write(); });
      }
    };
    end.closed = [this](std::string_view) {
      reader_ = resp::ReplyReader();
      tell("closed");
      world_.queue.at(world_.now_us() + 10'000, [this] { dial(); });
    };
    connection_ = world_.network.dial(settings_.endpoint, settings_.node, std::move(end));
  }
  void tell(const std::string& answer) { told_(sent_us_, world_.now_us() - sent_us_, answer); }
  void write() {
    sent_us_ = world_.now_us();
    const std::string key = "key" + std::to_string(next_++ % settings_.keys);
    const std::string value(settings_.value_bytes, 'v');
    std::string request;
    resp::append_request(request, std::vector<std::string_view>{"SET", key, value});
    world_.network.send(connection_, Side::kDialler, std::move(request));
  }

  World& world_;
  const Settings settings_;
  const Told told_;
  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  int next_ = 0;
  int64_t sent_us_ = 0;
};

constexpr uint64_t kDiskBytes = 32 << 20;

class ScenarioSmallDiskTest : public ::testing::Test {
 protected:
  ScenarioSmallDiskTest()
      : story_(3, [](Parameters& parameters) {
          parameters.disk_bytes = kDiskBytes;
          parameters.segment_bytes = 64 << 20;
          parameters.snapshot_wal_bytes = 1 << 30;
          parameters.write_timeout_ms = 5000;
          parameters.sync_us = 2000;
        }) {
    story_.elect();
  }

  // Three clients at each node overwrite so much data. Writes that were sent after `from_us_` are
  // checked.
  void begin_to_write(uint64_t data_bytes) {
    constexpr size_t kValueBytes = 50'000;
    for (Endpoint i = 0; i < 9; ++i) {
      const Writer::Settings settings{.endpoint = kFirstClient + i,
                                      .node = i % 3 + 1,
                                      .keys = static_cast<int>(data_bytes / kValueBytes),
                                      .value_bytes = kValueBytes,
                                      .pause_us = 20'000};
      const auto told = [this](int64_t sent_us, int64_t took_us, const std::string& answer) {
        if (sent_us < from_us_) return;
        ++answers_;
        EXPECT_EQ(answer, "OK") << "after " << took_us / 1000 << " ms";
        longest_us_ = std::max(longest_us_, took_us);
      };
      writers_.push_back(std::make_unique<Writer>(story_.simulation().world(), settings, told));
    }
  }
  int64_t now_us() { return story_.simulation().world().now_us(); }
  uint64_t found_full(Endpoint id) { return log_of(story_, id).wal().stats().found_full; }

  Scenario story_;
  std::vector<std::unique_ptr<Writer>> writers_;
  int64_t from_us_ = 0, longest_us_ = 0;
  int answers_ = 0;
};

// With so little room snapshots are taken all the time, and writes wait for them.
TEST_F(ScenarioSmallDiskTest, AVolumeOfTwoAndAHalfTimesTheDataTakesEveryWrite) {
  begin_to_write(kDiskBytes * 2 / 5);
  story_.run_ms(6000);
  EXPECT_GT(answers_, 500);
  EXPECT_LT(longest_us_, kSecondUs);
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(found_full(id), 0u) << "node " << id;
  from_us_ = INT64_MAX;
  story_.expect_recovery();
}

// Other programs fill the disks again and again, and remove their files just when a node finds no
// room. The node must not take the room that is free then for room that a quota forbids.
TEST_F(ScenarioSmallDiskTest, WritesGoOnWhenThereIsRoomAgain) {
  begin_to_write(kDiskBytes / 8);
  story_.run_ms(500);
  from_us_ = INT64_MAX;
  for (int i = 0; i < 15; ++i) {
    const Endpoint id = static_cast<Endpoint>(i % 3 + 1);
    const uint64_t before = found_full(id);
    story_.node(id).fill_disk(0);
    step_until(
        story_, [&] { return found_full(id) > before; }, kSecondUs / 5);
    story_.node(id).free_disk();
    story_.run_ms(70);
  }
  story_.run_ms(500);
  for (Endpoint id = 1; id <= 3; ++id) {
    EXPECT_EQ(log_of(story_, id).wal().stats().free_when_full, 0u);
    // The room falls until the next snapshot is written, so one moment would not tell.
    const auto has_room = [&] {
      return story_.node(id).node()->persistence().figures().wal_room_bytes > kDiskBytes / 3;
    };
    EXPECT_TRUE(step_until(story_, has_room, kSecondUs)) << "node " << id;
  }
  from_us_ = now_us();
  answers_ = 0;
  story_.run_ms(5000);
  EXPECT_GT(answers_, 500);
  EXPECT_LT(longest_us_, kSecondUs);
  from_us_ = INT64_MAX;
  story_.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
