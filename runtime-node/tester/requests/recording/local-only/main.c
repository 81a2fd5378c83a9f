// Runs a command whose processes can connect only to this computer. The kernel asks this process about each `connect`, so
// the rule holds for programs in any language. It guards against mistakes, and not against a hostile program.
//
// A daemon may outlive the command, and without an answer each of its `connect` calls would fail. So the first process only waits
// for the command's status. A second one answers, adopts all orphans, and ends with the last of them.

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t command;
static int status_pipe[2];

static int is_local_v4(uint32_t address) { return address == INADDR_ANY || ntohl(address) >> 24 == IN_LOOPBACKNET; }

static int is_local(const struct seccomp_notif *call) {
  union { struct sockaddr_in v4; struct sockaddr_in6 v6; } to = {0};
  size_t size = call->data.args[2] < sizeof to ? call->data.args[2] : sizeof to;
  struct iovec ours = {&to, size}, theirs = {(void *)call->data.args[1], size};
  if (process_vm_readv(call->pid, &ours, 1, &theirs, 1, 0) < 0) return 0;
  if (to.v4.sin_family == AF_INET) return is_local_v4(to.v4.sin_addr.s_addr);
  if (to.v4.sin_family != AF_INET6) return 1;
  const struct in6_addr *address = &to.v6.sin6_addr;
  if (IN6_IS_ADDR_V4MAPPED(address)) return is_local_v4(address->s6_addr32[3]);
  return IN6_IS_ADDR_LOOPBACK(address) || IN6_IS_ADDR_UNSPECIFIED(address);
}

static void reap(int signal) {
  (void)signal;
  int status, saved = errno;
  pid_t ended;
  while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
    unsigned char code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    if (ended == command && write(status_pipe[1], &code, 1) < 0) continue;
  }
  if (ended < 0) _exit(0);
  errno = saved;
}

static int fail(void) {
  perror("wavetank cannot keep the command on this computer");
  return 126;
}

int main(int count, char **words) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  int calls = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
  if (count < 2 || calls < 0 || pipe2(status_pipe, O_CLOEXEC) < 0) return fail();
  pid_t answerer = fork();
  if (answerer < 0) return fail();
  if (answerer > 0) {
    unsigned char code;
    close(status_pipe[1]);
    return read(status_pipe[0], &code, 1) == 1 ? code : 126;
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  if ((command = fork()) < 0 || (command == 0 && execvp(words[1], words + 1) < 0)) return fail();
  // The caller waits until nobody has its output open.
  for (int file = 0; file <= 2; file++) close(file);
  signal(SIGINT, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGCHLD, reap);
  raise(SIGCHLD);
  for (;;) {
    struct seccomp_notif call = {0};
    // This fails if the caller has ended meanwhile.
    if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) continue;
    struct seccomp_notif_resp answer = {.id = call.id};
    if (is_local(&call)) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    else answer.error = -ENETUNREACH;
    ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer);
  }
}
