// The errors after which a client just asks again.
#pragma once

#include <string_view>

namespace kvorum::simulation {

// What a node answers that was removed from its cluster: only another one will do.
inline constexpr std::string_view kNoMember =
    "CLUSTERDOWN This node is no member of the cluster any more: ask another one";

// True for the errors of docs/develop/retries.md that say: certainly not executed, ask again, if
// need be when there is room on the disk. EXEC is judged by the error that it names. Where it names
// none, the errors that it speaks of were answered before, and are to be judged themselves.
bool is_refusal(std::string_view error);

}  // namespace kvorum::simulation
