// The memory of one loaded addon: its code, its heap, and the unwinder's queries about them. All of it is freed when the process ends.
#include "space.h"
#include <dlfcn.h>
#include <malloc.h>
#include <stdarg.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <unistd.h>

static size_t home_of(const Set *set, void *item) { return ((uintptr_t)item * 0x9e3779b97f4a7c15u >> 32) & (set->size - 1); }

static size_t place_of(const Set *set, void *item) {
  size_t at = home_of(set, item);
  while (set->slots[at] != NULL && set->slots[at] != item) at = (at + 1) & (set->size - 1);
  return at;
}

void set_add(Set *set, void *item) {
  if (2 * set->count >= set->size) {
    Set old = *set;
    set->size = old.size == 0 ? 16 : 2 * old.size;
    set->slots = calloc(set->size, sizeof(void *));
    for (size_t i = 0; i < old.size; i++)
      if (old.slots[i] != NULL) set->slots[place_of(set, old.slots[i])] = old.slots[i];
    free(old.slots);
  }
  void **slot = &set->slots[place_of(set, item)];
  set->count += *slot == NULL;
  *slot = item;
}

bool set_remove(Set *set, void *item) {
  if (set->count == 0) return false;
  size_t mask = set->size - 1, gap = place_of(set, item);
  if (set->slots[gap] == NULL) return false;
  // Later items move up to fill the gap, unless that would put them before their hash slot.
  for (size_t at = (gap + 1) & mask; set->slots[at] != NULL; at = (at + 1) & mask)
    if (((at - home_of(set, set->slots[at])) & mask) >= ((at - gap) & mask)) set->slots[gap] = set->slots[at], gap = at;
  set->slots[gap] = NULL;
  set->count--;
  return true;
}

void set_drain(Set *set, void (*each)(void *)) {
  Set all = *set;
  *set = (Set){0};
  for (size_t i = 0; i < all.size; i++)
    if (all.slots[i] != NULL) each(all.slots[i]);
  free(all.slots);
}

static void *kept(Space *own, void *block) {
  if (block != NULL) set_add(&own->blocks, block);
  return block;
}

/** New memory is zero, so that an addon that stores bytes which it has never set stores the same ones in each run. */
void *space_allocate(Space *own, size_t size) { return kept(own, calloc(1, size)); }
void *sim_malloc(size_t size) { return space_allocate(space, size); }
void *sim_calloc(size_t count, size_t size) { return kept(space, calloc(count, size)); }
void sim_free(void *block) { set_remove(&space->blocks, block), free(block); }

void *sim_realloc(void *old, size_t size) {
  size_t before = malloc_usable_size(old);
  set_remove(&space->blocks, old);
  char *block = realloc(old, size);
  if (block == NULL) return size == 0 ? NULL : (kept(space, old), NULL);
  size_t after = malloc_usable_size(block);
  if (after > before) memset(block + before, 0, after - before);
  return kept(space, block);
}

void *sim_reallocarray(void *old, size_t count, size_t size) {
  return __builtin_mul_overflow(count, size, &size) ? (fail(ENOMEM), NULL) : sim_realloc(old, size);
}

void *sim_memalign(size_t alignment, size_t size) {
  void *block = kept(space, memalign(alignment, size));
  return block == NULL ? NULL : memset(block, 0, size);
}

void *sim_aligned_alloc(size_t alignment, size_t size) { return sim_memalign(alignment, size); }
int sim_posix_memalign(void **block, size_t alignment, size_t size) { return (*block = sim_memalign(alignment, size)) ? 0 : ENOMEM; }
char *sim_strdup(const char *text) { return kept(space, strdup(text)); }
char *sim_strndup(const char *text, size_t size) { return kept(space, strndup(text, size)); }

int sim_vasprintf(char **text, const char *format, va_list values) {
  int length = vasprintf(text, format, values);
  if (length >= 0) kept(space, *text);
  return length;
}

int sim___vasprintf_chk(char **text, int flag, const char *format, va_list values) { return sim_vasprintf(text, format, values); }

int sim_asprintf(char **text, const char *format, ...) {
  va_list values;
  va_start(values, format);
  int length = sim_vasprintf(text, format, values);
  va_end(values);
  return length;
}

word page_size(void) { return getpagesize(); }

/** Returns -1 if memory runs out. */
word map_memory(word place, size_t size, int access, int flags) {
  return (word)mmap((void *)place, size, access, flags | MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
}

Space *space_open(napi_value answer, char *base, size_t size) {
  Space *own = calloc(1, sizeof *own);
  own->base = base, own->size = size, own->thread = &own->main;
  napi_create_reference(kernel_env, answer, 1, &own->answer);
  initstate_r(1, own->random_state, sizeof own->random_state, &own->random);
  for (int i = 0; i < 3; i++) setvbuf(own->standard[i] = stream_of(own, i, i == 0 ? "r" : "w"), NULL, i == 0 ? _IOFBF : _IOLBF, 0);
  return own;
}

FILE *space_stream(Space *own, int descriptor) { return own->standard[descriptor]; }
void space_stop(Space *own) { own->is_dead = true; }

/** Adds the base to each slot. */
void space_relocate(Space *own, const double *slots, size_t count) {
  for (size_t i = 0; i < count; i++) {
    word value;
    memcpy(&value, own->base + (size_t)slots[i], sizeof value);
    value += (word)own->base;
    memcpy(own->base + (size_t)slots[i], &value, sizeof value);
  }
}

void space_protect(char *from, size_t size, int access) {
  if (access & PROT_EXEC) __builtin___clear_cache(from, from + size);
  mprotect(from, size, access);
}

void space_add_object(Space *own, word base, const ElfW(Phdr) *headers, int count) {
  own->objects[own->object_count++] = (struct dl_phdr_info){base, "", headers, count};
}

/** The resolver of an indirect function gives the value of the slot. */
void resolve_indirect(word *slot) { *slot = ((word(*)(word, word)) * slot)(getauxval(AT_HWCAP), 0); }

void run_constructors(void (**functions)(int, char **, char **), size_t count, char **environment) {
  for (size_t i = 0; i < count; i++)
    if (functions[i] != NULL && (word)functions[i] != -1) functions[i](0, (char *[]){NULL}, environment);
}

/** No destructor runs, as in a process that is killed. */
void space_close(Space *own) {
  own->is_dead = true;
  release_entries(own);
  set_drain(&own->streams, close_stream);
  set_drain(&own->globals, dispose_global);
  set_drain(&own->threads, free_thread);
  set_drain(&own->blocks, free);
  free(own->main.locals);
  napi_delete_reference(kernel_env, own->answer);
  munmap(own->base, own->size);
  free(own);
}

typedef int (*Visit)(struct dl_phdr_info *, size_t, void *);
typedef struct { Visit visit; void *data; } Visitor;
/** Without the counters that follow, an unwinder keeps no cache. */
#define INFO_BYTES offsetof(struct dl_phdr_info, dlpi_adds)

/** An exception may pass a frame of glibc. But the vDSO has the real clock. */
static int visit_real(struct dl_phdr_info *object, size_t size, void *data) {
  Visitor *visitor = data;
  return strncmp(object->dlpi_name, "linux-", 6) == 0 ? 0 : visitor->visit(object, INFO_BYTES, visitor->data);
}

int sim_dl_iterate_phdr(Visit visit, void *data) {
  for (int i = 0, result; i < space->object_count; i++)
    if ((result = visit(&space->objects[i], INFO_BYTES, data)) != 0) return result;
  return dl_iterate_phdr(visit_real, &(Visitor){visit, data});
}

/** The start of glibc's `struct dl_find_object`, which older headers lack. */
typedef struct { unsigned long long flags; word from, to, link_map, frames; } Found;
typedef struct { word place; Found *found; } Search;

static int visit_for_frames(struct dl_phdr_info *object, size_t size, void *data) {
  Search *search = data;
  Found found = {0};
  for (const ElfW(Phdr) *part = object->dlpi_phdr; part < object->dlpi_phdr + object->dlpi_phnum; part++) {
    word from = object->dlpi_addr + part->p_vaddr;
    if (part->p_type == PT_GNU_EH_FRAME) found.frames = from;
    if (part->p_type == PT_LOAD && (size_t)(search->place - from) < part->p_memsz) found.from = from, found.to = from + part->p_memsz;
  }
  if (found.from != 0) *search->found = found;
  return found.from != 0;
}

int sim__dl_find_object(word place, Found *found) { return sim_dl_iterate_phdr(visit_for_frames, &(Search){place, found}) ? 0 : -1; }
