#include "server/links/leader_connections.h"

#include <algorithm>
#include <utility>

#include "absl/container/btree_map.h"
#include "server/cluster/links/secrets.h"
#include "server/links/dialled_address.h"
#include "server/links/link_acceptor.h"
#include "server/links/proven_channel.h"

namespace kvorum::server {

namespace {

class BothWayConnections final : public LeaderConnections {
 public:
  explicit BothWayConnections(LinkSetting setting)
      : setting_(std::move(setting)),
        acceptor_(setting_),
        secret_(setting_.secret()),
        previous_secret_(setting_.previous_secret()) {}

  void tick(std::string_view name, bool leads, const std::vector<std::string>& addresses) override {
    leads = leads && !name.empty();
    if (leads != setting_.leads || name != setting_.name) {
      for (const auto& channel : channels()) {
        channel->close(0);
        channel->flush();
      }
      follow({});
      setting_.name = name;
      setting_.leads = leads;
    }
    if (secret_ != setting_.secret() || previous_secret_ != setting_.previous_secret()) {
      secret_changed();
    }
    acceptor_.tick();
    if (!leads) return;
    if (addresses != addresses_) follow(addresses);
    for (const auto& channel : channels()) channel->tick();
    for (const auto& [slot, dialled] : dialled_) dialled->tick();
  }

  void end_turn() override {
    if (!setting_.leads) return;
    for (const auto& channel : channels()) channel->flush();
  }

  void handle(CommandContext& context) override { acceptor_.handle(context); }
  void session_closed(Session& session) override { acceptor_.session_closed(session); }

  [[nodiscard]] std::vector<Trouble> troubles() const override {
    std::vector<Trouble> all;
    for (const auto& [slot, dialled] : dialled_) {
      if (!dialled->trouble().empty()) all.push_back({dialled->address(), dialled->trouble()});
    }
    return all;
  }

 private:
  using Slot = Dialler::Slot;

  // A copy, as an event may end any of them.
  [[nodiscard]] std::vector<std::shared_ptr<ProvenChannel>> channels() const {
    std::vector<std::shared_ptr<ProvenChannel>> all;
    acceptor_.add_channels(all);
    for (const auto& [slot, dialled] : dialled_) {
      if (dialled->channel() != nullptr) all.push_back(dialled->channel());
    }
    return all;
  }

  // Whoever has only a withdrawn secret must not keep a link.
  void secret_changed() {
    const Secrets before = valid_secrets(secret_, previous_secret_);
    secret_ = setting_.secret();
    previous_secret_ = setting_.previous_secret();
    if (!before.front().empty() && !any_withdrawn(before, setting_.secrets())) return;
    for (const auto& channel : channels()) channel->ask_for_proof();
    for (const auto& [slot, dialled] : dialled_) {
      if (dialled->channel() == nullptr) dialled->give_up(setting_.with_noun(kLinkSecretChanged));
    }
  }

  void follow(const std::vector<std::string>& addresses) {
    addresses_ = addresses;
    std::vector<std::string> missing = addresses;
    std::vector<Slot> unlisted;
    for (const auto& [slot, dialled] : dialled_) {
      if (std::erase(missing, dialled->address()) == 0) unlisted.push_back(slot);
    }
    for (const Slot slot : unlisted) {
      dialled_[slot]->give_up("its address is no longer listed");
      dialled_.erase(slot);
    }
    for (Slot slot = 1; !missing.empty(); ++slot) {
      if (dialled_.contains(slot)) continue;
      const std::string address = missing.front();
      std::erase(missing, address);
      dialled_[slot] = std::make_unique<DialledAddress>(setting_, slot, address);
    }
  }

  LinkSetting setting_;
  LinkAcceptor acceptor_;
  std::string secret_, previous_secret_;  // that the open channels have proven
  std::vector<std::string> addresses_;    // as dialled_ has them, perhaps with repetitions
  absl::btree_map<Slot, std::unique_ptr<DialledAddress>> dialled_;
};

}  // namespace

std::unique_ptr<LeaderConnections> LeaderConnections::make(LinkSetting setting) {
  return std::make_unique<BothWayConnections>(std::move(setting));
}

}  // namespace kvorum::server
