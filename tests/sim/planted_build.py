"""Links a program with a planted bug.

Compiles only the files that the bug changes, and links them ahead of the unmodified libraries. This
works because the linker uses the first definition that it finds."""

import json
import os
import shlex
import shutil
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bugs.bug import Bug

ROOT = Path(__file__).resolve().parent.parent.parent


def run(command, **options):
    """Returns the output of the command. Exits if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        sys.exit(f"{shlex.join(map(str, command))}\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout


class Builder:
    """Builds a program without bugs in a directory, and then variants of it."""

    def __init__(self, build: Path, target: str, *helpers: str, unity: bool):
        """`helpers` are further targets that the program's tests need. A unity build is faster at
        first, but each bug then recompiles a whole library."""
        self.build = build
        self.changed = build / "planted"
        os.environ.update(CCACHE_BASEDIR=str(ROOT), CCACHE_NOHASHDIR="1")
        run(["cmake", "--preset", "release", "-B", build, "-DTICKETD_PLANTED_BUG=",
             f"-DTICKETD_UNITY_BUILD={'ON' if unity else 'OFF'}"], cwd=ROOT)
        run(["cmake", "--build", build, "--target", target, *helpers])
        links = run(["ninja", "-C", build, "-t", "commands", target]).splitlines()[-1]
        self.link = shlex.split(links.split("&&")[1])
        self.original = build / self.link[self.link.index("-o") + 1]
        libraries = {Path(word).stem[3:] for word in self.link if word.endswith(".a")}
        entries = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
        # Compiler command by source file, for all sources of the program's libraries.
        self.compile = {}
        for entry in entries:
            words = shlex.split(entry["command"])
            folders = Path(words[words.index("-o") + 1]).parts
            if any(f"{library}.dir" in folders for library in libraries):
                self.compile[os.path.relpath(entry["file"], ROOT)] = words
        self.readers = self.sources_by_header()

    def sources_by_header(self):
        """Maps each header, and each part of a unity file, to the sources that include it."""
        readers = defaultdict(set)
        for block in run(["ninja", "-C", self.build, "-t", "deps"]).split("\n\n"):
            files = [os.path.relpath(self.build / line.strip(), ROOT)
                     for line in block.splitlines()[1:]]
            for header in files[1:]:
                if files[0] in self.compile:
                    readers[header].add(files[0])
        return readers

    def compile_changed(self, source):
        """Compiles the source with the bug, and returns the object file."""
        changed = self.changed / source
        if source.endswith(".cxx"):  # a unity file: relative includes find the changed copies first
            changed = self.changed / f"{Path(source).parts[-3]}.cxx"
            includes = (ROOT / source).read_text(encoding="utf-8")
            changed.write_text(includes.replace(f"{ROOT}/", ""), encoding="utf-8")
        compiled = changed.with_suffix(".o")
        compiled.parent.mkdir(parents=True, exist_ok=True)
        words = list(self.compile[source])
        words[words.index("-o") + 1] = str(compiled)
        words[words.index("-c") + 1] = str(changed if changed.exists() else ROOT / source)
        # Turn off warnings, because a planted bug may leave code unused.
        words[1:1] = [f"-I{self.changed}"]
        words += ["-w", f"-fmacro-prefix-map={self.changed}/="]
        # ccache's direct mode would not notice that a changed copy now hides an included file.
        run(["ccache", *words] if shutil.which("ccache") else words, cwd=self.build,
            env={**os.environ, "CCACHE_NODIRECT": "1"})
        return str(compiled)

    def plant(self, bug: Bug) -> Path:
        """Builds the program with the bug, and returns its path."""
        shutil.rmtree(self.changed, ignore_errors=True)
        texts = {edit.path: (ROOT / edit.path).read_text(encoding="utf-8") for edit in bug.edits}
        for edit in bug.edits:
            texts[edit.path] = texts[edit.path].replace(edit.old, edit.new)
        sources = set()
        for path, text in texts.items():
            (self.changed / path).parent.mkdir(parents=True, exist_ok=True)
            (self.changed / path).write_text(text, encoding="utf-8")
            if path not in self.compile and path not in self.readers:
                sys.exit(f"{bug.name}: {path} is not part of {self.original.name}")
            sources |= {path} if path in self.compile else self.readers[path]
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            objects = list(pool.map(self.compile_changed, sorted(sources)))
        program = self.original.with_name(f"planted-{self.original.name}")
        words = list(self.link)
        place = words.index("-o")
        words[place:place + 2] = ["-o", str(program), *objects, "-Wl,-z,muldefs"]
        if shutil.which("ld.lld"):  # three times as fast
            words += ["-fuse-ld=lld", "-Wl,--strip-debug"]
        run(words, cwd=self.build)
        return program
