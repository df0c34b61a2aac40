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
from contextlib import contextmanager
from pathlib import Path

from planted_bugs import ROOT, changed_files


def run(command, **options):
    """Returns the output of the command. Exits if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        sys.exit(f"{shlex.join(map(str, command))}\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout


class Builder:
    """Builds programs without bugs in a directory, and then variants of them."""

    def __init__(self, build: Path, targets: list[str], bugs):
        """Compiles the sources that `bugs` edit separately, so that a bug recompiles little."""
        self.build = build
        os.environ.update(CCACHE_BASEDIR=str(ROOT), CCACHE_NOHASHDIR="1")
        edited = sorted({edit.path for bug in bugs for edit in bug.edits})
        run(["cmake", "--preset", "release", "-B", build,
             f"-DTICKETD_SEPARATE_SOURCES={';'.join(edited)}"], cwd=ROOT)
        run(["cmake", "--build", build, "--parallel", str(os.cpu_count()), "--target", *targets])
        self.link_commands = {target: self.link_command(target) for target in targets}
        entries = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
        commands = [shlex.split(entry["command"]) for entry in entries]
        self.compile_commands = {words[words.index("-o") + 1]: words for words in commands}
        self.objects_by_file = self.read_dependencies()

    def link_command(self, target):
        last = run(["ninja", "-C", self.build, "-t", "commands", target]).splitlines()[-1]
        return shlex.split(last.split("&&")[1])

    def read_dependencies(self):
        """Maps each source and header to the objects that are compiled from it."""
        objects = defaultdict(set)
        for block in run(["ninja", "-C", self.build, "-t", "deps"]).strip().split("\n\n"):
            heading, *files = block.splitlines()
            for file in map(str.strip, files):
                if not file.startswith("/usr/include/"):
                    objects[os.path.normpath(self.build / file)].add(heading.split(":")[0])
        return objects

    def original(self, target: str) -> Path:
        """Returns the path of the program without a bug."""
        words = self.link_commands[target]
        return self.build / words[words.index("-o") + 1]

    def objects_of(self, path, target):
        """Returns the objects in the target's libraries that are compiled from the file."""
        folders = {f"{Path(word).stem.removeprefix('lib')}.dir"
                   for word in self.link_commands[target] if word.endswith(".a")}
        return {name for name in self.objects_by_file[str(ROOT / path)]
                if name in self.compile_commands and folders & set(Path(name).parts)}

    def recompile(self, name, copies):
        """Compiles an object from the changed files in `copies`, and returns its path."""
        words = list(self.compile_commands[name])
        source = Path(words[words.index("-c") + 1])
        compiled = copies / name.replace("/", "-")
        if source.suffix == ".cxx":  # a unity file: relative includes find the changed copies first
            includes = source.read_text(encoding="utf-8").replace(f"{ROOT}/", "")
            source = compiled.with_suffix("")
            source.write_text(includes, encoding="utf-8")
            words.append("-Og")  # a header is in many libraries, which take long to optimize
        elif (copy := copies / source.relative_to(ROOT)).exists():
            source = copy
        words[words.index("-o") + 1] = str(compiled)
        words[words.index("-c") + 1] = str(source)
        # Turn off warnings, because a planted bug may leave code unused.
        words[1:1] = [f"-I{copies}"]
        words += ["-w", "-g0", f"-fmacro-prefix-map={copies}/="]
        # ccache's direct mode would not notice that a changed copy now hides an included file.
        run(["ccache", *words] if shutil.which("ccache") else words, cwd=self.build,
            env={**os.environ, "CCACHE_NODIRECT": "1"})
        return str(compiled)

    @contextmanager
    def planted(self, bug, target: str):
        """Yields the path of the program with the bug, and deletes it afterwards."""
        copies = self.build / "planted" / bug.name / target
        shutil.rmtree(copies, ignore_errors=True)
        names = set()
        for path, text in changed_files(bug).items():
            (copies / path).parent.mkdir(parents=True, exist_ok=True)
            (copies / path).write_text(text, encoding="utf-8")
            names |= self.objects_of(path, target) or sys.exit(
                f"{bug.name}: {path} is not part of {target}")
        objects = [self.recompile(name, copies) for name in sorted(names)]
        words = list(self.link_commands[target])
        place = words.index("-o")
        words[place:place + 2] = ["-o", str(copies / target), *objects, "-Wl,-z,muldefs"]
        if shutil.which("ld.lld"):  # three times as fast
            words += ["-fuse-ld=lld", "-Wl,--strip-debug"]
        run(words, cwd=self.build)
        for library in self.build.glob("*.so"):  # tests preload these from the program's directory
            (copies / library.name).symlink_to(library)
        yield copies / target
        shutil.rmtree(copies)
