/*
 * WebAssembly has no longjmp, so Lua's protected calls go through the host, which unwinds errors with a Java exception.
 * Included by ldo.c, where "f" and "ud" are the protected function and its user data.
 */
#ifndef MACHINE_H
#define MACHINE_H

#include "luaconf.h"

#define IMPORT(name) __attribute__((import_module("murmur"), import_name(name)))

IMPORT("throw") __attribute__((noreturn)) void host_throw(void);
IMPORT("try") void host_try(void *function, void *state, void *data);

#undef LUAI_THROW
#undef LUAI_TRY
#define LUAI_THROW(L, c) host_throw()
#define LUAI_TRY(L, c, a) host_try((void *)f, L, ud)

#endif
