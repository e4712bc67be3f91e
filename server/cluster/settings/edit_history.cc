#include "server/cluster/settings/edit_history.h"

#include <algorithm>
#include <vector>

#include "base/text.h"

namespace kvorum::server {
namespace {

constexpr ByKind<std::string_view> kRowPrefixes = {"user ", "option "};
constexpr size_t kKeptEdits = 8;
constexpr size_t kKeptWithdrawnLogins = 256;

}  // namespace

EditHistory::EditHistory(std::string_view bytes) {
  for (const auto& [row, text] : unpack_settings(bytes).value_or(SettingValues())) {
    const SettingKind kind =
        row.starts_with(kRowPrefixes[kUserSettings]) ? kUserSettings : kOptionSettings;
    for (const std::string_view line : base::split(text, "\n")) {
      const std::vector<std::string_view> words = base::split(line, " :;");
      if (words.empty()) continue;
      Edit& edit = edits_[kind][row.substr(row.find(' ') + 1)].emplace_back();
      edit.digest = words[0];
      for (size_t i = 1; i + 1 < words.size(); i += 2) {
        edit.nodes[base::parse_integer<uint16_t>(words[i]).value_or(0)] =
            base::parse_integer<uint64_t>(words[i + 1]).value_or(0);
      }
    }
  }
}

std::string EditHistory::bytes() const {
  SettingValues rows;
  for (const SettingKind kind : kSettingKinds) {
    for (const auto& [name, edits] : edits_[kind]) {
      std::string& text = rows[base::concat(kRowPrefixes[kind], name)];
      for (const Edit& edit : edits) {
        text += base::concat(text.empty() ? "" : "\n", edit.digest);
        for (const auto& [node, serial] : edit.nodes)
          text += base::concat(" ", node, ":", serial, ";");
      }
    }
  }
  return pack_settings(rows);
}

std::string_view EditHistory::newest(SettingKind kind, std::string_view name) const {
  const auto row = edits_[kind].find(name);
  if (row == edits_[kind].end()) return {};
  for (const Edit& edit : row->second) {
    if (edit.real_nodes() > 0) return edit.digest;
  }
  return {};
}

size_t EditHistory::nodes_that_had(SettingKind kind, std::string_view name,
                                   std::string_view digest) const {
  const auto row = edits_[kind].find(name);
  if (row == edits_[kind].end()) return 0;
  const auto edit = std::ranges::find(row->second, digest, &Edit::digest);
  return edit == row->second.end() ? 0 : edit->real_nodes();
}

bool EditHistory::was_reported(SettingKind kind, std::string_view name,
                               std::string_view digest) const {
  const auto row = edits_[kind].find(name);
  if (row == edits_[kind].end()) return false;
  const auto has_serial = [](const auto& node) { return node.second != 0; };
  return std::ranges::any_of(row->second, [&](const Edit& edit) {
    return edit.digest == digest && std::ranges::any_of(edit.nodes, has_serial);
  });
}

SettingValues EditHistory::reported_by(SettingKind kind, storage::NodeId node,
                                       uint64_t serial) const {
  SettingValues digests;
  for (const auto& [name, edits] : edits_[kind]) {
    if (name == kWithdrawnLogins) continue;
    for (const Edit& edit : edits) {
      const auto had = edit.nodes.find(node.value());
      if (had != edit.nodes.end() && had->second == serial) digests.emplace(name, edit.digest);
    }
  }
  return digests;
}

size_t EditHistory::find_repeated(const std::deque<Edit>& edits, std::string_view digest,
                                  storage::NodeId node, uint64_t serial) {
  for (size_t i = 0; i < edits.size(); ++i) {
    const auto had = edits[i].nodes.find(node.value());
    const bool known = had != edits[i].nodes.end();
    // After a report with another serial, the node's files have said something else.
    if (edits[i].digest == digest && (!known || had->second == 0 || had->second == serial))
      return i;
    if (known) break;
  }
  return edits.size();
}

bool EditHistory::is_new(SettingKind kind, std::string_view name, std::string_view digest,
                         storage::NodeId node, uint64_t serial) const {
  const auto row = edits_[kind].find(name);
  return row == edits_[kind].end() ||
         find_repeated(row->second, digest, node, serial) == row->second.size();
}

void EditHistory::report(SettingKind kind, std::string_view name, std::string_view digest,
                         storage::NodeId node, uint64_t serial) {
  std::deque<Edit>& edits = edits_[kind][std::string(name)];
  if (const size_t i = find_repeated(edits, digest, node, serial); i < edits.size()) {
    edits[i].nodes[node.value()] = serial;
    return;
  }
  edits.push_front({std::string(digest), {{node.value(), serial}}});
  if (edits.size() > (name == kWithdrawnLogins ? kKeptWithdrawnLogins : kKeptEdits))
    edits.pop_back();
}

void EditHistory::note_files(storage::NodeId node, const ByKind<SettingValues>& digests) {
  for (const SettingKind kind : kSettingKinds) {
    for (auto& [name, edits] : edits_[kind]) {
      Edit& edit = edits.front();
      if (edit.digest == digest_in(digests[kind], name)) edit.nodes.emplace(node.value(), 0);
    }
  }
}

void EditHistory::note_file_is_current(SettingKind kind, storage::NodeId node, uint64_t serial) {
  for (auto& [name, edits] : edits_[kind]) edits.front().nodes[node.value()] = serial;
}

}  // namespace kvorum::server
