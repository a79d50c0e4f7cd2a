/* Definitions that the script "build" inserts into Lua's sources. */
#ifndef MACHINE_H
#define MACHINE_H

#include "luaconf.h"

#define IMPORT(name) __attribute__((import_module("murmur"), import_name(name)))

IMPORT("throw") __attribute__((noreturn)) void host_throw(void);
IMPORT("try") void host_try(void *function, void *state, void *data);

/*
 * WebAssembly has no longjmp, so Lua's protected calls go through the host, which unwinds errors with a Java exception.
 * In ldo.c, "f" and "ud" are the protected function and its user data.
 */
#undef LUAI_THROW
#undef LUAI_TRY
#define LUAI_THROW(L, c) host_throw()
#define LUAI_TRY(L, c, a) host_try((void *)f, L, ud)

/* Converts a number as x86-64 does, where a negative one wraps around. A plain cast would return 0 for it. */
static inline unsigned long long to_unsigned(double number) {
  return number >= 0x1p63 ? (unsigned long long)number : (unsigned long long)(long long)number;
}

#endif
