// KVORUM_FLATTEN inlines all that a function calls, as far as its batch of files defines it.
#pragma once

// With LTO the attribute reaches across libraries, and in the server that makes the link take many
// GB. The inner loops of storage/ call little, so they use gnu::flatten in every build.
#ifdef KVORUM_LTO
#define KVORUM_FLATTEN
#else
#define KVORUM_FLATTEN __attribute__((flatten))
#endif
