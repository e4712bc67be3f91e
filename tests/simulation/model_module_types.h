// JSON documents and Bloom filters in the campaign: the commands that clients draw, and what those
// of the change stream do. None of the server's commands is called.
#pragma once

#include <string>
#include <vector>

#include "tests/support/random.h"

namespace kvorum::simulation {

// Documents have all three sizes: within the entry, outside it, and with an index.
std::vector<std::string> draw_document_command(Random& random, const std::string& key);
std::vector<std::string> draw_filter_command(Random& random, const std::string& key);

// The value is empty where there is no key. False if Redis would refuse the command.
[[nodiscard]] bool change_model_document(std::string& text,
                                         const std::vector<std::string>& command);
[[nodiscard]] bool change_model_filter(std::string& rows, const std::vector<std::string>& command);

}  // namespace kvorum::simulation
