// Counts the allocations of a process, for bench/cost. If this library is preloaded, it replaces
// malloc, similar functions and operator new. The replacements count each call, and pass it on to
// the program's own allocator. The count is stored as eight bytes in the file that
// TICKETD_ALLOCATIONS names, so that it can be read while the process runs.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>

namespace {

using Count = std::atomic<std::uint64_t>;
static_assert(sizeof(Count) == 8 && Count::is_always_lock_free);

/// Temporary counter that is used until the file is open. Its value is discarded.
constinit Count before_file{0};
constinit std::atomic<Count*> count{&before_file};

void count_one() { count.load(std::memory_order_relaxed)->fetch_add(1, std::memory_order_relaxed); }

/// The program's own version of a function that this library replaces.
template <class Function>
class Next {
 public:
  explicit constexpr Next(const char* name) : name_(name) {}

  template <class... Arguments>
  auto operator()(Arguments... arguments) {
    count_one();
    Function* function = function_.load(std::memory_order_relaxed);
    if (function == nullptr) {
      function = reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name_));
      function_.store(function, std::memory_order_relaxed);
    }
    return function(arguments...);
  }

 private:
  const char* name_;
  std::atomic<Function*> function_{nullptr};
};

constinit Next<void*(std::size_t)> next_malloc("malloc");
constinit Next<void*(std::size_t, std::size_t)> next_calloc("calloc");
constinit Next<void*(void*, std::size_t)> next_realloc("realloc");
constinit Next<void*(std::size_t, std::size_t)> next_aligned_alloc("aligned_alloc");
constinit Next<int(void**, std::size_t, std::size_t)> next_posix_memalign("posix_memalign");

[[gnu::constructor]] void begin() {
  const char* path = std::getenv("TICKETD_ALLOCATIONS");
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0 || ::ftruncate(file, sizeof(Count)) != 0) {
    return;
  }
  void* mapped = ::mmap(nullptr, sizeof(Count), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (mapped != MAP_FAILED) {
    count.store(static_cast<Count*>(mapped));
  }
}

}  // namespace

extern "C" {

void* malloc(std::size_t size) { return next_malloc(size); }
void* calloc(std::size_t number, std::size_t size) { return next_calloc(number, size); }
void* realloc(void* old, std::size_t size) { return next_realloc(old, size); }
void* aligned_alloc(std::size_t alignment, std::size_t size) {
  return next_aligned_alloc(alignment, size);
}
int posix_memalign(void** result, std::size_t alignment, std::size_t size) {
  return next_posix_memalign(result, alignment, size);
}

}  // extern "C"

// Replace operator new too, because some allocators implement it without calling malloc. operator
// delete is not replaced, so the program's allocator still frees the memory.
void* operator new(std::size_t size) { return std::malloc(size); }
void* operator new[](std::size_t size) { return std::malloc(size); }
void* operator new(std::size_t size, const std::nothrow_t&) noexcept { return std::malloc(size); }
void* operator new[](std::size_t size, const std::nothrow_t&) noexcept { return std::malloc(size); }
void* operator new(std::size_t size, std::align_val_t alignment) {
  return std::aligned_alloc(static_cast<std::size_t>(alignment), size);
}
