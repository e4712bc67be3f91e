// KVORUM_FLATTEN inlines all that a function calls, as far as its batch of files defines it.
#pragma once

// With LTO the attribute would reach through the whole program, and the link would take many GB.
// There the profile decides what is inlined.
#ifdef KVORUM_LTO
#define KVORUM_FLATTEN
#else
#define KVORUM_FLATTEN __attribute__((flatten))
#endif
