// Runs a fuzz target on files, without a fuzzer. This repeats all inputs that have ever revealed a
// bug.
//
//   replay DIRECTORY...
//
// Runs the target on each file and on every prefix of it. Fails if there are no files.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

int main(int count, char** arguments) {
  std::size_t files = 0;
  for (int i = 1; i < count; ++i) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(arguments[i])) {
      if (!entry.is_regular_file()) {
        continue;
      }
      std::ifstream file(entry.path(), std::ios::binary);
      const std::vector<char> read((std::istreambuf_iterator<char>(file)), {});
      // Copy each prefix, so that AddressSanitizer detects reads past its end.
      for (std::size_t size = 0; size <= read.size(); ++size) {
        const std::vector<std::uint8_t> bytes(read.begin(),
                                              read.begin() + static_cast<std::ptrdiff_t>(size));
        LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
      }
      ++files;
    }
  }
  std::cout << files << " files\n";
  return files > 0 ? 0 : 1;
}
