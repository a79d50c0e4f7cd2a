/* Glue between Lua and the Java host in the WebAssembly module: host function calls and the libraries. */
#include "lua.h"
#include "lauxlib.h"
#include "lualib.h"
#include "machine.h"

#define EXPORT(name) __attribute__((export_name(name)))

/* Calls a host function. Returns the number of results, or a negative value if the top of the stack is an error. */
IMPORT("function") int host_function(lua_State *L, int number);

typedef void (*Protected)(lua_State *L, void *data);

/* Called back by host_try to run the protected function. */
EXPORT("protected") void murmur_protected(Protected function, lua_State *L, void *data) { function(L, data); }

static int call_host(lua_State *L) {
  int results = host_function(L, (int)lua_tointeger(L, lua_upvalueindex(1)));
  return results >= 0 ? results : lua_error(L);
}

EXPORT("push_function") void murmur_push_function(lua_State *L, int number) {
  lua_pushinteger(L, number);
  lua_pushcclosure(L, call_host, 1);
}

int luaopen_cjson(lua_State *L);
int luaopen_struct(lua_State *L);
int luaopen_cmsgpack(lua_State *L);
int luaopen_bit(lua_State *L);

static void open_library(lua_State *L, const char *name, lua_CFunction open) {
  lua_pushcfunction(L, open);
  lua_pushstring(L, name);
  lua_call(L, 1, 0);
}

static int open_all(lua_State *L) {
  open_library(L, "", luaopen_base);
  open_library(L, LUA_TABLIBNAME, luaopen_table);
  open_library(L, LUA_STRLIBNAME, luaopen_string);
  open_library(L, LUA_MATHLIBNAME, luaopen_math);
  open_library(L, "cjson", luaopen_cjson);
  open_library(L, "struct", luaopen_struct);
  open_library(L, "cmsgpack", luaopen_cmsgpack);
  open_library(L, "bit", luaopen_bit);
  return 0;
}

/* Creates a Lua state with its libraries. Returns null if out of memory. */
EXPORT("open") lua_State *murmur_open(void) {
  lua_State *L = luaL_newstate();
  return L != 0 && lua_cpcall(L, (lua_CFunction)open_all, 0) == 0 ? L : 0;
}
