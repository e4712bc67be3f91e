// Like TCP, a simulated connection never delivers later bytes without the earlier ones.
#include "tests/simulation/simulated_network.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

namespace kvorum::simulation {
namespace {

TEST(SimulatedNetworkTest, BytesSentWhileTheMachineIsOffArriveWhenTheConnectionOpens) {
  constexpr Endpoint kServer = 1;
  EventQueue queue;
  const Parameters parameters{};
  FaultCounters faults;
  Trace trace(/*print=*/false);
  SimulatedNetwork network(queue, parameters, faults, trace);
  std::string received;
  network.listen(kServer, [&received](SimulatedNetwork::ConnectionId, Endpoint) {
    ConnectionEnd end;
    end.received = [&received](const std::string& bytes) { received += bytes; };
    return std::optional<ConnectionEnd>(end);
  });

  network.power_off(kServer);
  ConnectionEnd client;
  client.connected = [] {};
  const SimulatedNetwork::ConnectionId id = network.dial(kFirstClient, kServer, client);
  const std::string sent = "first" + std::string(3 * parameters.window_bytes, 'x');
  network.send(id, Side::kDialler, sent);
  queue.after(50'000, [&] { network.power_off(kServer); });
  queue.after(100'000, [&] {
    network.power_on(kServer);
    network.heal_partitions();
  });
  while (!queue.empty()) queue.run_next();
  EXPECT_TRUE(received == sent) << received.size() << " bytes have arrived";
}

}  // namespace
}  // namespace kvorum::simulation
