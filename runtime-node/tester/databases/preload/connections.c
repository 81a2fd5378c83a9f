/*
 * TCP without a port. The server's listening socket is really a counter of waiting connections. A connection is a pair of local
 * sockets: the server has one end, and this file copies between the other end and the simulator.
 */

#include "lockstep.h"
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

/* The maximum number of connections. The simulator opens fewer. */
#define MAX_LINKS 1024
/* Below the socket buffer limit of any computer, so that a large answer takes the same steps everywhere. */
#define BUFFER_BYTES 100000

static struct link {
  int id, near, far;
  uint32_t address;
  bool is_accepted, has_input, ends;
  /* The bytes that the server has not read yet. */
  char *data;
  size_t size, sent;
} links[MAX_LINKS];
static int link_count, listener = -1;
static struct sockaddr_in bound;

#define EACH_LINK(link) for (struct link *link = links; link < links + link_count; link++)

static struct link *link_with(int id) {
  EACH_LINK(link) if (link->id == id) return link;
  die("the search for a connection");
}

static struct link *link_at(int file) {
  EACH_LINK(link) if (link->near == file) return link;
  return NULL;
}

static void drop(struct link *link) {
  syscall(SYS_close, link->far);
  free(link->data);
  *link = links[--link_count];
}

void open_link(int id, uint32_t address) {
  int pair[2], bytes = BUFFER_BYTES;
  if (link_count == MAX_LINKS || socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0) die("socketpair");
  for (int end = 0; end < 2; end++) REAL(setsockopt)(pair[end], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
  links[link_count++] = (struct link){.id = id, .near = pair[0], .far = pair[1], .address = address};
  eventfd_write(listener, 1);
}

void take_data(int id, size_t size) {
  struct link *link = link_with(id);
  link->data = realloc(link->data, link->size + size);
  if (!link->data || !take(link->data + link->size, size)) die("read");
  link->size += size;
  link->has_input = true;
}

void end_link(int id) { link_with(id)->ends = true; }

/* Copies as much data as possible in both directions. */
void pump(void) {
  static char bytes[1 << 15];
  EACH_LINK(link) {
    ssize_t count;
    if (link->size > 0) {
      count = send(link->far, link->data + link->sent, link->size - link->sent, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count > 0 && (link->sent += count) == link->size) link->size = link->sent = 0;
    }
    if (link->size == 0 && link->ends) shutdown(link->far, SHUT_WR), link->ends = false;
    do {
      count = recv(link->far, bytes, sizeof bytes, MSG_DONTWAIT);
      if (count > 0) tell_bytes(DATA, link->id, bytes, count);
    } while (count == sizeof bytes);
  }
}

/* Called after a fork. A child may serve a connection that its parent has just accepted, but no older one. */
void keep_new_links(void) {
  for (int i = link_count - 1; i >= 0; i--)
    if (links[i].has_input) drop(&links[i]);
}

int socket(int domain, int type, int protocol) {
  if (!scheduled) return REAL(socket)(domain, type, protocol);
  if ((type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return refuse("open", "a datagram socket");
  return eventfd(0, EFD_SEMAPHORE | EFD_NONBLOCK);
}

int bind(UNUSED int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  if (listener < 0 && size == sizeof bound) memcpy(&bound, address.__sockaddr__, size);
  return 0;
}

int listen(int file, UNUSED int backlog) {
  if (listener >= 0) return refuse("listen on", "a second port");
  listener = file;
  check_steady_clock();
  tell(LISTEN, 0, 0);
  return 0;
}

static int give_address(struct sockaddr_in address, struct sockaddr *to, socklen_t *size) {
  if (to) memcpy(to, &address, *size < sizeof address ? *size : sizeof address), *size = sizeof address;
  return 0;
}

int getsockname(UNUSED int file, __SOCKADDR_ARG to, socklen_t *size) { return give_address(bound, to.__sockaddr__, size); }

int getpeername(int file, __SOCKADDR_ARG to, socklen_t *size) {
  struct link *link = link_at(file);
  if (!link) return FAIL(ENOTCONN);
  struct sockaddr_in peer = {.sin_family = AF_INET, .sin_port = htons(32768 + link->id % 28000), .sin_addr.s_addr = htonl(link->address)};
  return give_address(peer, to.__sockaddr__, size);
}

int accept4(int file, __SOCKADDR_ARG from, socklen_t *size, int flags) {
  eventfd_t one;
  if (eventfd_read(file, &one) == 0) EACH_LINK(link) {
      if (link->is_accepted) continue;
      link->is_accepted = true;
      if (flags & SOCK_NONBLOCK) fcntl(link->near, F_SETFL, O_NONBLOCK);
      getpeername(link->near, from, size);
      return link->near;
    }
  return FAIL(EAGAIN);
}

int accept(int file, __SOCKADDR_ARG from, socklen_t *size) { return accept4(file, from, size, 0); }

/* Only the time of the keep-alive matters to the simulated TCP. */
int setsockopt(int file, int level, int name, const void *value, UNUSED socklen_t size) {
  struct link *link = link_at(file);
  if (link && level == IPPROTO_TCP && name == TCP_KEEPIDLE) tell(KEEP_ALIVE, link->id, *(const int *)value);
  return 0;
}

/* The defaults of Linux. */
int getsockopt(int file, int level, int name, void *value, socklen_t *size) {
  if (level != IPPROTO_TCP) return REAL(getsockopt)(file, level, name, value, size);
  *(int *)value = name == TCP_KEEPIDLE ? 7200 : name == TCP_KEEPINTVL ? 75 : name == TCP_KEEPCNT ? 9 : 0;
  return 0;
}

int close(int file) {
  struct link *link = link_at(file);
  if (link) pump(), tell(END, link->id, 0), drop(link);
  return syscall(SYS_close, file);
}
