// A node on the test's host. Commands go in as words, replies come out as RESP bytes.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/commands/whole_node.h"
#include "server/engine/node.h"
#include "server/engine/options/options.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/session/session.h"
#include "tests/support/test_host.h"

namespace kvorum::server {

inline constexpr std::string_view kOk = "+OK\r\n";

class NodeFixture : public testing::Test {
 protected:
  NodeFixture() { open(); }

  // Starts a node on what the disk holds and lets it load.
  void open() {
    node = std::make_unique<Node>(options, host, whole_node());
    ASSERT_TRUE(node->start().ok());
    while (!node->loaded()) ASSERT_TRUE(pump());
    settle();
  }
  // Starts the node again as after the end of its process: memory is gone, the disk stays.
  void restart() {
    node.reset();
    host.drop_jobs();
    client = nullptr;
    open();
  }

  Session& connect() {
    Session& session = node->connect();
    session.connection.address = "127.0.0.1:50000";
    return session;
  }

  // Executes, without letting anything become durable. take() returns the replies that wait for
  // nothing.
  Execution execute(Session& session, const std::vector<std::string>& words) {
    const std::vector<std::string_view> arguments(words.begin(), words.end());
    node->refresh_clock();
    return node->execute(session, arguments);
  }
  // The replies that may be sent now, as the client would read them.
  std::string take(Session& session) {
    std::string bytes(session.output.sendable());
    session.output.sent(bytes.size());
    session.looked_at();
    return bytes;
  }
  // Executes, lets the disk finish, and returns the reply.
  std::string run(Session& session, const std::vector<std::string>& words) {
    EXPECT_EQ(execute(session, words), Execution::kDone);
    settle();
    return take(session);
  }
  std::string run(const std::vector<std::string>& words) {
    if (client == nullptr) client = &connect();
    return run(*client, words);
  }

  // Runs one job of each background thread; false if there was none.
  bool pump() {
    node->end_turn();
    const bool wal = host.run_one(Lane::kSync) || host.run_one(Lane::kWal);
    const bool background = host.run_one(Lane::kBackground) || host.run_one(Lane::kReader) ||
                            host.run_one(Lane::kLinker);
    const bool archive = host.run_one(Lane::kArchiveLog) || host.run_one(Lane::kArchiveBulk);
    return wal || background || archive;
  }
  void settle() {
    while (pump()) {
    }
  }
  void advance_ms(int64_t ms) {
    host.wall_now_us += ms * 1000;
    host.monotonic_now_us += ms * 1000;
    node->refresh_clock();
  }
  // One tick, a millisecond after the one before.
  void tick() {
    advance_ms(1);
    node->tick();
  }
  void finish_snapshot() {
    while (node->persistence().snapshot_in_progress()) {
      tick();
      settle();
    }
  }
  void set_option(std::string_view name, std::string_view value) {
    ASSERT_TRUE(options.set(*OptionTable::find(name), value).ok());
    node->options_changed();
  }

  TestHost host;
  OptionTable options;
  std::unique_ptr<Node> node;
  Session* client = nullptr;
};

}  // namespace kvorum::server
