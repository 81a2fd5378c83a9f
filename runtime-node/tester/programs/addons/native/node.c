// The calls of Node-API and V8 that take a function of the addon, or call one of the program. `calls` has the others.
#include "space.h"
#include <dlfcn.h>

static napi_callback entered(napi_callback function) {
  word entry = entry_of(space, (word)function, false);
  if (entry == 0 && function != NULL) REFUSE("a further native function, after 32768 on all hosts");
  return (napi_callback)entry;
}

static napi_property *with_entries(size_t count, const napi_property *properties) {
  napi_property *copy = sim_malloc(count * sizeof *copy);
  for (size_t i = 0; i < count; i++) {
    copy[i] = properties[i];
    copy[i].method = entered(copy[i].method), copy[i].getter = entered(copy[i].getter), copy[i].setter = entered(copy[i].setter);
  }
  return copy;
}

int sim_napi_create_function(napi_env env, const char *name, size_t length, napi_callback function, void *data, napi_value *out) {
  return napi_create_function(env, name, length, entered(function), data, out);
}

int sim_napi_define_properties(napi_env env, napi_value owner, size_t count, const napi_property *properties) {
  napi_property *copy = with_entries(count, properties);
  int status = napi_define_properties(env, owner, count, copy);
  return sim_free(copy), status;
}

int sim_napi_define_class(napi_env env, const char *name, size_t length, napi_callback make, void *data, size_t count, const napi_property *properties, napi_value *out) {
  napi_property *copy = with_entries(count, properties);
  int status = napi_define_class(env, name, length, entered(make), data, count, copy, out);
  return sim_free(copy), status;
}

int sim_napi_call_function(napi_env env, napi_value self, napi_value function, size_t count, const napi_value *values, napi_value *out) {
  int status = napi_call_function(env, self, function, count, values, out);
  return check_alive(), status;
}

/** The real function would also run the real queue of ticks. */
int sim_napi_make_callback(napi_env env, void *context, napi_value self, napi_value function, size_t count, const napi_value *values, napi_value *out) {
  return sim_napi_call_function(env, self, function, count, values, out);
}

int sim_napi_new_instance(napi_env env, napi_value class, size_t count, const napi_value *values, napi_value *out) {
  int status = napi_new_instance(env, class, count, values, out);
  return check_alive(), status;
}

int sim_napi_wrap(napi_env env, napi_value owner, void *data, void *finalize, void *hint, napi_ref *out) {
  int status = napi_wrap(env, owner, data, NULL, NULL, NULL);
  return status != 0 || out == NULL ? status : ASK("napi_create_reference", (word)env, (word)owner, 0, (word)out);
}

// V8 would keep a pointer to the text, so it gets a copy. Node does the same where it cannot share memory.
#define EXTERNAL_STRING(encoding) \
  int napi_create_string_##encoding(napi_env, void *, size_t, napi_value *); \
  int sim_node_api_create_external_string_##encoding(napi_env env, void *text, size_t length, void (*finalize)(napi_env, void *, void *), void *hint, napi_value *out, bool *is_copied) { \
    int status = napi_create_string_##encoding(env, text, length, out); \
    if (status == 0 && is_copied != NULL) *is_copied = true; \
    if (status == 0 && finalize != NULL) finalize(env, text, hint); \
    return status; \
  }
EXTERNAL_STRING(latin1)
EXTERNAL_STRING(utf16)

#define QUEUE_FULL 15

int sim_napi_call_threadsafe_function(word function, word item, int blocks) {
  int status;
  while ((status = ASK("call safe function", function, item)) == QUEUE_FULL && blocks) ASK("wait", function);
  return status;
}

// Node aborts if a call leaves a scope open, as one does whose process ends. So the handles of an addon live until its call returns.
int sim_napi_open_handle_scope(napi_env env, napi_scope *out) { return *out = env, 0; }
int sim_napi_escape_handle(napi_env env, napi_scope scope, napi_value value, napi_value *out) { return *out = value, 0; }
word sim_zero(void) { return 0; }

// A handle of V8 has the same bits as one of Node-API.
#define V8(name) ({ static void *found; (word(*)(word, word))(found ?: (found = dlsym(RTLD_DEFAULT, name))); })
static word isolate(void) { return V8("_ZN2v87Isolate10GetCurrentEv")(0, 0); }

void throw_in_v8(napi_value value) { V8("_ZN2v87Isolate14ThrowExceptionENS_5LocalINS_5ValueEEE")(isolate(), (word)value); }

/** With a pending exception, V8 could not run the JavaScript that answers the addon's next file call. */
napi_value sim_v8_throw(word isolate, napi_value value) { return throw_later(value), value; }

napi_value sim_v8_call(napi_value function, word context, napi_value self, int count, const napi_value *values) {
  napi_value result;
  if (self == NULL) ASK("undefined", (word)&self);
  if (napi_call_function(kernel_env, self, function, count, values, &result) == 0) return check_alive(), result;
  napi_get_and_clear_last_exception(kernel_env, &result);
  return throw_later(result), NULL;
}

napi_value sim_v8_call_in(napi_value function, word isolate, word context, napi_value self, int count, const napi_value *values) {
  return sim_v8_call(function, context, self, count, values);
}

static __thread word (*globalize)(word, word);
/** The name of the real function differs between the versions of V8. */
void set_globalize(word (*real)(word, word)) { globalize = real; }

static word kept_global(word handle) { return set_add(&space->globals, (void *)handle), handle; }
void dispose_global(void *handle) { V8("_ZN2v812api_internal13DisposeGlobalEPm")((word)handle, 0); }
word sim_v8_globalize(word isolate, word value) { return kept_global(globalize(isolate, value)); }
word sim_v8_copy_global(word handle) { return kept_global(V8("_ZN2v812api_internal19CopyGlobalReferenceEPm")(handle, 0)); }
void sim_v8_dispose_global(void *handle) { if (set_remove(&space->globals, handle)) dispose_global(handle); }

void initialize_with_v8(void (*initialize)(napi_value, napi_value, word, word), napi_value exports, napi_value module, word data) {
  initialize(exports, module, V8("_ZN2v87Isolate17GetCurrentContextEv")(isolate(), 0), data);
}

napi_value sim_v8_buffer(word isolate, word address, word size) {
  napi_value buffer;
  return ASK("napi_create_external_buffer", 0, size, address, 0, 0, (word)&buffer), buffer;
}
