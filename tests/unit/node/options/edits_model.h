// The rule of "Editing files" in docs/reference/configuration.md, for three nodes. A setting that
// is absent has the value "".
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kvorum::server {

struct EditsModel {
  using Files = std::map<std::string, std::string>;
  struct Machine {
    bool up = true;
    Files disk, running, noted;
    Files seen;              // on the disk, when a node last started
    Files meaning;           // of the running lines, when they were read
    std::string noted_user;  // the meaning of its line before an edit
    // The values that other nodes have brought since its files last had the newest, oldest first.
    std::map<std::string, std::vector<std::string>> missed;
  };

  static std::string meaning_of(Files files, const std::string& name) {
    const bool channels = name == "app" && files["acl-pubsub-default"] == "allchannels";
    return files[name] + (channels && !files[name].empty() ? " &*" : "");
  }
  static bool is_risky(const std::string& value) {
    return value.starts_with("nopass") || value == "7";
  }

  void read(Machine& node, const std::string& name) {
    node.running[name] = node.disk[name];
    node.meaning[name] = meaning_of(node.disk, name);
  }
  // A node starts with its files, and so do the edits of running nodes that agree with it.
  void start(Machine& started, bool empty) {
    started.up = true;
    for (Machine& node : nodes) node.seen = node.disk;
    if (empty) started.noted = started.disk;
    for (const std::string& name : names) {
      read(started, name);
      for (Machine& node : nodes) {
        const bool agrees = meaning_of(node.disk, name) == started.meaning[name];
        if (node.up && agrees && node.disk[name] != node.running[name]) read(node, name);
      }
    }
    settle();
  }
  bool is_held(Machine& node, const std::string& name) {
    const std::string &value = node.meaning[name], &now = in_force[name];
    const auto agrees = [&](Machine& n) { return n.up && meaning_of(n.seen, name) == value; };
    const auto has_older = [&](Machine& n) {
      const std::string& own = n.running[name];
      return &n != &node && n.up && !own.empty() && own != now && !is_held(n, name);
    };
    if (node.running[name] == node.noted[name])
      return value == "7" && now.empty() && std::ranges::count_if(nodes, agrees) < 2;
    if (value.empty() && name != "app" && name != "max-clock-drift-ms")
      return !now.empty() && now != newest[name] && std::ranges::any_of(nodes, has_older);
    return is_risky(value) && !is_risky(now) && std::ranges::count_if(nodes, agrees) < 2;
  }
  static std::string login_in(const std::string& user) { return user.substr(0, user.find(' ')); }
  void command(const std::string& name, const std::string& value) {
    const std::string before = login_in(in_force[name]);
    if (name == "app" && !before.empty() && before != value) withdrawn.insert(before);
    in_force[name] = value;
    settle();
  }
  std::string without_withdrawn_login(const std::string& before, const std::string& user) {
    const std::string now = in_force["app"], login = login_in(user);
    if (login == login_in(now)) return user;
    if (!withdrawn.contains(login) && (before == now || !withdrawn_by_edits.contains(login))) {
      if (!now.empty()) withdrawn_by_edits.insert(login_in(now));
      return user;
    }
    if (now.starts_with("nopass")) {
      withdrawn_by_edits.insert("nopass");
      return login + now.substr(login_in(now).size());
    }
    return now.starts_with('>') ? login_in(now) + user.substr(login.size()) : now;
  }
  void apply(Machine& node, const std::string& name) {
    const std::string value = node.meaning[name];
    std::vector<std::string>& missed = node.missed[name];
    const auto earlier = std::find(missed.rbegin(), missed.rend(), value);
    if (earlier == missed.rend()) {
      in_force[name] = name == "app" ? without_withdrawn_login(node.noted_user, value) : value;
      newest[name] = value;
      for (Machine& each : nodes) each.missed[name].push_back(value);
      missed.clear();
    } else {
      missed.erase(missed.begin(), earlier.base());
    }
    node.noted[name] = node.running[name];
    if (name == "app") node.noted_user = value;
  }
  void settle() {
    for (Machine& node : nodes) {
      if (node.running["app"] == node.noted["app"]) node.noted_user = node.meaning["app"];
    }
    for (const std::string& name : names) {
      for (Machine& node : nodes) {
        if (node.up && node.running[name] != node.noted[name] && !is_held(node, name))
          apply(node, name);
      }
      for (Machine& node : nodes) {
        std::vector<std::string>& missed = node.missed[name];
        const bool level =
            node.up && !missed.empty() && meaning_of(node.disk, name) == newest[name];
        if (level) missed = {newest[name]};
      }
    }
  }

  std::vector<std::string> names;
  std::array<Machine, 3> nodes;
  Files in_force;  // for an option, "" means each node's own value
  Files newest;    // that an edit has brought
  // The logins that commands have taken from the user.
  std::set<std::string> withdrawn;
  std::set<std::string> withdrawn_by_edits;
};

}  // namespace kvorum::server
