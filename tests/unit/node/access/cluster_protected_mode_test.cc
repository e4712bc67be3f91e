// Whom a cluster without a secret takes for a member while protected mode is on.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ProtectedMembersTest : public ThreeNodes {
 protected:
  void SetUp() override { start_three({{"cluster-secret", ""}}); }

  // The connections that `third` dials come from another machine.
  void run_with_remote_third(int64_t ms) {
    for (; ms > 0; ms -= 5) {
      held.clear();
      for (Member* member : {leads, asked}) {
        const auto row = connections.find({third->id, member->id});
        if (row == connections.end()) {
          held.push_back({third->id, member->id});
        } else {
          row->second.session->connection.loopback = false;
        }
      }
      run_ms(5);
    }
    held.clear();
  }
};

TEST_F(ProtectedMembersTest, ARemoteMemberRestarts) {
  kill(*third);
  open(*third);
  run_with_remote_third(3000);
  EXPECT_TRUE(settled());
  EXPECT_FALSE(has_logged(*leads, "in protected mode"));
}

TEST_F(ProtectedMembersTest, ANewDirectoryIsAdmittedOnlyAtTheMembersAddress) {
  kill(*third);
  empty_disk(*third);
  separated = {{leads->id, third->id}, {asked->id, third->id}};
  open(*third);
  run_with_remote_third(3000);
  EXPECT_TRUE(has_logged(*leads, "in protected mode"));
  separated.clear();
  run_with_remote_third(8000);
  EXPECT_TRUE(settled());
}

}  // namespace
}  // namespace kvorum::server
