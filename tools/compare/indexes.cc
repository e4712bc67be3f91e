#include "tools/compare/indexes.h"

#include <set>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "resp/index_info.h"

namespace kvorum::compare {
namespace {

using TextsByName = std::map<std::string, std::string>;

struct IndexesOfServer {
  std::map<std::string, TextsByName> traits;  // by index
  std::set<std::string> aliases;              // none if the server cannot list them
  std::string refusal;                        // of FT._LIST
};

// An index may be dropped at any time.
bool says_index_is_gone(const resp::Reply& reply) {
  const std::string text = base::lower(reply.text);
  return text.contains("unknown index") || text.contains("no such index") ||
         text.contains("not found");
}

// A null reply if there is no such index.
resp::Reply ask_for_index_info(Server& server, const std::string& name) {
  resp::Reply info = server.ask_unchecked({"FT.INFO", name});
  if (info.type != resp::Reply::Type::kError) return info;
  if (!says_index_is_gone(info) && !info.text.starts_with("ERR unknown command"))
    server.fail("it answers FT.INFO with " + shown(info.text));
  return {};
}

// A server without FT.SYNDUMP has none.
void add_synonyms_as_traits(Server& server, const std::string& index, TextsByName& traits) {
  const resp::Reply pairs = server.ask_unchecked({"FT.SYNDUMP", index});
  for (size_t i = 0; i + 1 < pairs.elements.size(); i += 2) {
    std::set<std::string> groups;
    for (const resp::Reply& group : pairs.elements[i + 1].elements) groups.insert(group.text);
    traits["synonym " + pairs.elements[i].text] = "groups " + absl::StrJoin(groups, " ");
  }
}

IndexesOfServer read_indexes_of(Server& server) {
  IndexesOfServer found;
  const resp::Reply list = server.ask_unchecked({"FT._LIST"});
  if (list.type == resp::Reply::Type::kError && !list.text.starts_with("ERR unknown command"))
    found.refusal = "it answers FT._LIST with " + shown(list.text);
  for (const resp::Reply& name : list.elements) {
    const resp::Reply info = ask_for_index_info(server, name.text);
    if (info.type == resp::Reply::Type::kNull) continue;
    found.traits[name.text] = resp::read_index_info(info).traits;
    add_synonyms_as_traits(server, name.text, found.traits[name.text]);
    const resp::Reply aliases = server.ask_unchecked({"FT.ALIASLIST", name.text});
    for (const resp::Reply& alias : aliases.elements) found.aliases.insert(alias.text);
  }
  return found;
}

std::string at_source_and_in_copy(const std::string& at_source, const std::string& in_copy) {
  const auto or_none = [](const std::string& text) {
    return text.empty() ? std::string("none") : shown(text);
  };
  return base::concat(or_none(at_source), " at the source, ", or_none(in_copy), " in the copy");
}

std::string first_different_trait(TextsByName at_source, TextsByName in_copy) {
  for (const auto& [name, text] : in_copy) at_source.try_emplace(name);
  for (const auto& [name, text] : at_source) {
    if (text != in_copy[name])
      return base::concat(shown(name), ": ", at_source_and_in_copy(text, in_copy[name]));
  }
  return {};
}

}  // namespace

IndexComparison compare_indexes(Server& source, Server& copy) {
  IndexComparison result;
  const IndexesOfServer at_source = read_indexes_of(source), in_copy = read_indexes_of(copy);
  // Only the copy knows of TEMPORARY and the like, which FT.INFO does not show.
  const std::string obstacles = copy.info("replication")["source_search_obstacles"];
  if (!obstacles.empty()) result.differences["search"] = obstacles;
  if (!at_source.refusal.empty() || !in_copy.refusal.empty()) {
    Server& server = at_source.refusal.empty() ? copy : source;
    const std::string& refusal = at_source.refusal.empty() ? in_copy.refusal : at_source.refusal;
    if (!at_source.traits.empty() || !in_copy.traits.empty()) server.fail(refusal);
    result.note = base::concat("search indexes are not compared: ", server.name(), ": ", refusal);
    return result;
  }
  for (const auto& [name, traits] : at_source.traits) {
    const auto other = in_copy.traits.find(name);
    const std::string difference = other == in_copy.traits.end()
                                       ? std::string("missing in the copy")
                                       : first_different_trait(traits, other->second);
    if (!difference.empty()) result.differences["index " + shown(name)] = difference;
  }
  for (const auto& [name, traits] : in_copy.traits) {
    if (!at_source.traits.contains(name))
      result.differences["index " + shown(name)] = "only in the copy";
  }
  std::set<std::string> aliases = at_source.aliases;
  aliases.insert(in_copy.aliases.begin(), in_copy.aliases.end());
  for (const std::string& alias : aliases) {
    const auto index_at = [&alias](Server& server) -> std::string {
      const resp::Reply info = ask_for_index_info(server, alias);
      return resp::value_named(info, "index_name").text;
    };
    const std::string of_source = index_at(source), of_copy = index_at(copy);
    if (of_source != of_copy)
      result.differences["alias " + shown(alias)] = at_source_and_in_copy(of_source, of_copy);
  }
  return result;
}

}  // namespace kvorum::compare
