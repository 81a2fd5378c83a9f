// The calls between JavaScript and an addon. Every call into an addon passes `guarded`, so a process can end in the middle of native code.
#include "space.h"
#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>

#define MAX_ENTRIES 32768
#define STUB_BYTES 16
#define TEXT(x) #x

typedef struct Frame { jmp_buf exit; bool throws; } Frame;
typedef struct { Space *space; word function; bool is_of_v8; } Entry;

__thread Space *space;
/** Each addon has another environment, so its pending exception does not stop a call to the kernel. */
__thread napi_env kernel_env;
static __thread Frame *frame;
static __thread Call call;
static __thread Entry *entries;
static __thread int next_entry, api_version = 8;

// Stub number N calls its target with N in the first register for floating point, and leaves all other arguments as they are.
#ifdef __x86_64__
#define STUB(target) "mov $number, %eax\n cvtsi2sd %eax, %xmm0\n jmp " #target
#define PROGRAM_COUNTER(context) (context)->uc_mcontext.gregs[REG_RIP]
#else
#define STUB(target) "mov w16, number\n scvtf d0, w16\n b " #target
#define PROGRAM_COUNTER(context) (context)->uc_mcontext.pc
#endif
#define STUBS(name, count, target) \
  INTERNAL extern char name[]; \
  __asm__(".pushsection .text\n .balign 16\n .globl " #name "\n .hidden " #name "\n" #name ":\n .set number, 0\n .rept " TEXT(count) "\n" \
          STUB(target) "\n .balign 16\n .set number, number + 1\n .endr\n .popsection")
STUBS(import_stubs, MAX_IMPORTS, on_import);
STUBS(entry_stubs, MAX_ENTRIES, on_entry);

word import_stub(word number) { return (word)import_stubs + STUB_BYTES * number; }
Call *call_record(void) { return &call; }
void set_api_version(int version) { api_version = version; }

void check_alive(void) {
  if (space->is_dead) _longjmp(frame->exit, 1);
}

/** The function returns nothing, or an address and the value whose handle belongs there. It throws when its process has ended. */
static void call_answer(Space *own) {
  napi_scope scope;
  napi_value function, result, item;
  int64_t place;
  napi_open_escapable_handle_scope(kernel_env, &scope);
  napi_get_reference_value(kernel_env, own->answer, &function);
  if (napi_call_function(kernel_env, function, function, 0, NULL, &result) != 0) {
    napi_get_and_clear_last_exception(kernel_env, &result);
    own->is_dead = true;
  } else if (call.which == 0) {
    napi_get_element(kernel_env, result, 0, &item);
    napi_get_value_int64(kernel_env, item, &place);
    napi_get_element(kernel_env, result, 1, &item);
    napi_escape_handle(kernel_env, scope, item, (napi_value *)place);
  }
  napi_close_escapable_handle_scope(kernel_env, scope);
}

static void post(word which, const word *arguments) {
  memcpy(call.arguments, arguments, sizeof call.arguments);
  call.which = which;
}

word ask(word which, const word *arguments) {
  int error = errno;
  Thread *thread = space->thread;
  check_alive();
  post(which, arguments);
  // V8 cannot run on the stack of a coroutine. So `resume` returns, and its caller answers.
  if (thread == &space->main) call_answer(space);
  else swapcontext(&thread->context, &thread->caller);
  check_alive();
  errno = call.error != 0 ? call.error : error;
  return call.result;
}

INTERNAL word on_import(double number, WORDS(a)) {
  word result = ask((word)number + 1, (word[]){EACH(a)});
  return call.forward == 0 ? result : APPLY(call.forward, call.arguments);
}

void throw_later(napi_value value) {
  ASK("throw later", (word)value);
  frame->throws = true;
}

/** @param env gets the exception; NULL for a callback of V8. */
static word guarded(Space *own, napi_env env, word function, const word *arguments) {
  Space *outer_space = space;
  Frame *outer = frame, inner;
  volatile word result = 0;
  inner.throws = false;
  space = own, frame = &inner;
  if (!own->is_dead && _setjmp(inner.exit) == 0) result = APPLY(function, arguments);
  if (own->is_dead || frame->throws) {
    napi_value thrown = NULL;
    post((word) "take exception", (word[MAX_ARGUMENTS]){(word)&thrown});
    call_answer(own);
    if (thrown != NULL) env == NULL ? throw_in_v8(thrown) : (void)napi_throw(env, thrown);
  }
  space = outer_space, frame = outer;
  return result;
}

INTERNAL word on_entry(double number, word a, word b, word c, word d) {
  Entry entry = entries[(int)number];
  if (entry.space == NULL) return 0;
  return guarded(entry.space, entry.is_of_v8 ? NULL : (napi_env)a, entry.function, (word[MAX_ARGUMENTS]){a, b, c, d});
}

/** Returns 0 for no function, and when all entries are taken. */
word entry_of(Space *own, word function, bool is_of_v8) {
  if (function == 0) return 0;
  if (entries == NULL) entries = calloc(MAX_ENTRIES, sizeof *entries);
  for (size_t i = 0; i < own->entries.size; i++) {
    Entry *known = own->entries.slots[i];
    if (known != NULL && known->function == function) return (word)entry_stubs + STUB_BYTES * (known - entries);
  }
  for (int tries = 0; tries < MAX_ENTRIES; tries++) {
    Entry *entry = &entries[next_entry = (next_entry + 1) % MAX_ENTRIES];
    if (entry->space != NULL) continue;
    *entry = (Entry){own, function, is_of_v8};
    set_add(&own->entries, entry);
    return (word)entry_stubs + STUB_BYTES * next_entry;
  }
  return 0;
}

static void release_entry(void *entry) { ((Entry *)entry)->space = NULL; }
void release_entries(Space *own) { set_drain(&own->entries, release_entry); }

// The linker has replaced forbidden instructions by illegal ones. They, and a crash in the code of an addon, end only the simulated process.
static const int FAULTS[] = {SIGILL, SIGSEGV, SIGBUS, SIGFPE, SIGTRAP};
static struct sigaction earlier[NSIG];

static void on_fault(int number, siginfo_t *info, void *context) {
  word place = PROGRAM_COUNTER((ucontext_t *)context);
  if (space != NULL && info->si_code > 0 && (size_t)(place - (word)space->base) < space->size) ASK("fault", number, place);
  if (earlier[number].sa_flags & SA_SIGINFO) return earlier[number].sa_sigaction(number, info, context);
  if (earlier[number].sa_handler == SIG_IGN) return;
  if (earlier[number].sa_handler != SIG_DFL) return earlier[number].sa_handler(number);
  sigaction(number, &earlier[number], NULL);
  raise(number);
}

static void catch_faults(void) {
  Dl_info self;
  // Node unloads a library when the worker that has loaded it ends, but the handlers stay.
  if (dladdr(catch_faults, &self)) dlopen(self.dli_fname, RTLD_LAZY | RTLD_NODELETE);
  struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_NODEFER};
  for (size_t i = 0; i < sizeof FAULTS / sizeof *FAULTS; i++) sigaction(FAULTS[i], &action, &earlier[FAULTS[i]]);
}

/** A number is itself, a typed array is the address of its bytes, and any other value is its handle. */
static void read_words(napi_env env, napi_info info, word *words) {
  napi_value values[MAX_ARGUMENTS];
  size_t count = MAX_ARGUMENTS;
  napi_get_cb_info(env, info, &count, values, NULL, NULL);
  for (size_t i = 0; i < count && i < MAX_ARGUMENTS; i++)
    if (napi_get_value_int64(env, values[i], (int64_t *)&words[i]) != 0 &&
        napi_get_typedarray_info(env, values[i], NULL, NULL, (void **)&words[i], NULL, NULL) != 0)
      words[i] = (word)values[i];
}

static napi_value number_of(napi_env env, word number) {
  napi_value value;
  napi_create_int64(env, number, &value);
  return value;
}

#define EXPORTED(name, result) \
  static napi_value name(napi_env env, napi_info info) { \
    word words[MAX_ARGUMENTS + 2] = {0}; \
    read_words(env, info, words); \
    return result; \
  }

static napi_value view(napi_env env, word address, word size) {
  napi_value value = NULL;
  napi_create_external_arraybuffer(env, (void *)address, size, NULL, NULL, &value);
  return value;
}

static word own_symbol(const char *name) {
  Dl_info self;
  static void *library;
  if (library == NULL && dladdr(own_symbol, &self)) library = dlopen(self.dli_fname, RTLD_LAZY);
  return (word)dlsym(library, name);
}

word real_symbol(const char *name, const char *version) {
  return (word)((*version != 0 ? dlvsym(RTLD_DEFAULT, name, version) : NULL) ?: dlsym(RTLD_DEFAULT, name));
}

EXPORTED(js_symbol, number_of(env, own_symbol((char *)words[0])))
EXPORTED(js_call, number_of(env, APPLY(words[0], (words + 1))))
EXPORTED(js_enter, number_of(env, guarded((Space *)words[0], env, words[1], words + 2)))
EXPORTED(js_enter_for_value, (napi_value)guarded((Space *)words[0], env, words[1], words + 2))
EXPORTED(js_value_at, (napi_value)words[0])
EXPORTED(js_view, view(env, words[0], words[1]))
EXPORTED(js_env, number_of(env, (word)env))

int node_api_module_get_api_version_v1(void) { return api_version; }

/** The first load in a thread makes the environment of the kernel. Later ones make those of addons. */
napi_value napi_register_module_v1(napi_env env, napi_value exports) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  const napi_property all[] = {
    {"symbol", .method = js_symbol}, {"call", .method = js_call}, {"enter", .method = js_enter}, {"enterForValue", .method = js_enter_for_value},
    {"valueAt", .method = js_value_at}, {"view", .method = js_view}, {"env", .method = js_env},
  };
  pthread_once(&once, catch_faults);
  if (kernel_env == NULL) kernel_env = env;
  napi_define_properties(env, exports, sizeof all / sizeof *all, all);
  return exports;
}
