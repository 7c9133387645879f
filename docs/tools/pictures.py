"""Take the manual's screenshots and its animation from the product; `make pictures` runs it.

Arguments name the scenes to take; without any, all are taken. Commit a picture only when what it
shows has changed.
"""

import io
import json
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import urlencode

from PIL import Image, ImageDraw, ImageFont
from playwright.sync_api import Locator, Page, expect

from ringscope.benchmarks.browser import ask, browsing, serving

ROOT = Path(__file__).parents[2]
IMAGES = ROOT / "docs/images"
SCREEN = {"width": 1280, "height": 720}
CAPTION_HEIGHT = 52
#: More would make the animation larger than the 600 KB that a picture may have.
FILM_COLOURS = 64
PATIENCE_MS = 90_000
#: Ticks per second: the speed that the page calls normal, and one at which a run hardly moves.
NORMAL = 20
CRAWL = 0.1


class Studio:
    """A browser's page, a folder for files, and a server once `serve` has started it."""

    def __init__(self, page: Page, folder: Path, stack: ExitStack) -> None:
        self.page = page
        self.folder = folder
        self.address = ""
        self._stack = stack

    def serve(self, *files: Path) -> None:
        """Start the server of this scene."""
        server = serving(self.folder / "instance", *map(str, files))
        self.address = self._stack.enter_context(server)

    def command(self, *arguments: str) -> None:
        """Run `ringscope` in the folder; the exit code 1 of a failed check is welcome."""
        command = [sys.executable, "-m", "ringscope.cli", *arguments]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, check=False)
        if done.returncode > 1:
            raise RuntimeError(done.stderr.decode())

    def file_of(self, tutorial: str, name: str) -> Path:
        """Save a file as the reader of a tutorial first does, with all that is appended to it."""
        text = (ROOT / f"docs/tutorials/{tutorial}.md").read_text("utf-8")
        block = rf" {re.escape(name)} -->\n```\w*\n(.*?)^```$"
        saved, appended = (
            re.findall(f"<!-- {note}{block}", text, re.DOTALL | re.MULTILINE)
            for note in ("file", "append")
        )
        (self.folder / name).write_text("".join([saved[0], *appended]), "utf-8")
        return self.folder / name

    def post(self, path: str, **body: Any) -> Any:
        """Return the server's answer to a request."""
        return json.loads(ask(f"{self.address}/api{path}", body))

    def button(self, name: str | re.Pattern[str]) -> Locator:
        """Return the first button with this name."""
        return self.page.get_by_role("button", name=name, exact=True).first

    @property
    def run(self) -> str:
        """The id of the run that the page shows."""
        return re.findall(r"/runs/([\w-]+)", self.page.url)[0]

    def open_run(self, view: str = "", **run: Any) -> None:
        """Start a paused run, and show it."""
        started = self.post("/runs", paused=True, speed=NORMAL, **run)["id"]
        self.page.goto(f"{self.address}/runs/{started}?{view}")
        expect(self.page.locator("[data-tick]")).to_be_visible()

    def play_to(self, tick: int) -> None:
        """Play the paused run until the page shows `tick`."""
        now = json.loads(ask(f"{self.address}/api/runs/{self.run}"))["tick"]
        if tick >= now:
            self.post(f"/runs/{self.run}/step", ticks=tick + 1 - now)
        expect(self.page.locator("[data-tick]")).to_have_attribute("data-tick", str(tick))

    def crash(self, button: Locator, peer: int) -> None:
        """Press a button that crashes `peer`, and pause the run, which would play on."""
        self.post(f"/runs/{self.run}/speed", speed=CRAWL)
        expect(self.page.get_by_label("Speed")).to_have_value(str(CRAWL))
        button.click()
        expect(self.page.locator(f'[data-peer="{peer}"]')).to_have_attribute(
            "data-status", "crashed"
        )
        self.post(f"/runs/{self.run}/pause")
        self.post(f"/runs/{self.run}/speed", speed=NORMAL)
        expect(self.page.get_by_label("Speed")).to_have_value(str(NORMAL))

    def crash_and_survive(self) -> None:
        """Crash a peer after the end of a run, and wait until the others have recovered."""
        self.button("Crash a peer").click()
        expect(self.page.locator("[data-tolerance=survived]")).to_be_visible()
        expect(self.page.get_by_text("paused", exact=True)).to_be_visible()

    def await_why(self) -> None:
        """Wait until an explanation has its steps and its pictures."""
        expect(self.page.locator("#why-steps li").first).to_be_attached()
        expect(self.page.get_by_text("Computing this run…")).to_have_count(0)

    def look(self, still_ms: int = 1000) -> Image.Image:
        """Return the screen once it has not changed for `still_ms`."""
        self.page.mouse.move(0, 0)
        expect(self.page.locator("[aria-busy=true]")).to_have_count(0)
        before = None
        screen = self.page.screenshot()
        while screen != before:
            self.page.wait_for_timeout(still_ms)
            before = screen
            screen = self.page.screenshot()
        return Image.open(io.BytesIO(screen)).convert("RGB")

    def save(self, name: str, part: Locator | None = None) -> None:
        """Save the screen, or a part of it, as a small PNG."""
        screen = self.look()
        shown = self.page.inner_text("body")
        if any(str(path) in shown for path in (self.folder, ROOT)):
            raise RuntimeError(f"{name}.png would show a path of this machine")
        if part:
            screen = screen.crop(_around(part, 8))
        _few_colours(screen, 255).save(IMAGES / f"{name}.png", optimize=True)


class Film:
    """Screens with captions, which become an animation."""

    def __init__(self, studio: Studio) -> None:
        self.studio = studio
        self.frames: list[Image.Image] = []
        self.milliseconds: list[int] = []

    def hold(self, caption: str, seconds: float, pressed: Locator | None = None) -> None:
        """Add the screen, with a ring around the button that is `pressed` next."""
        screen = self.studio.look(250 if seconds < 1 else 1000)
        frame = Image.new("RGB", (screen.width, screen.height + CAPTION_HEIGHT), "#17211f")
        frame.paste(screen)
        pen = ImageDraw.Draw(frame)
        middle = (screen.width / 2, screen.height + CAPTION_HEIGHT / 2)
        pen.text(middle, caption, "white", ImageFont.load_default(26), "mm")
        if pressed:
            pen.rounded_rectangle(_around(pressed, 7), 14, outline="#d98200", width=4)
        self.frames.append(frame)
        self.milliseconds.append(round(seconds * 1000))

    def play(self, caption: str, ticks: Iterable[int], seconds: float = 0.3) -> None:
        """Add a frame for each of these ticks."""
        for tick in ticks:
            self.studio.play_to(tick)
            self.hold(caption, seconds)

    def save(self, name: str) -> None:
        """Write the GIF. All frames share one palette, so that each stores only what changes."""
        width, height = self.frames[0].size
        tops = range(0, height * len(self.frames), height)
        strip = Image.new("RGB", (width, tops.stop))
        for top, frame in zip(tops, self.frames, strict=True):
            strip.paste(frame, (0, top))
        strip = _few_colours(strip, FILM_COLOURS)
        first, *others = (strip.crop((0, top, width, top + height)) for top in tops)
        path = IMAGES / f"{name}.gif"
        first.save(path, save_all=True, append_images=others, duration=self.milliseconds, loop=0)


def _few_colours(image: Image.Image, colours: int) -> Image.Image:
    return image.quantize(colours, Image.Quantize.FASTOCTREE, dither=Image.Dither.NONE)


def _around(part: Locator, margin: int) -> tuple[int, int, int, int]:
    box = part.bounding_box()
    assert box is not None
    left, top, width, height = (round(box[side]) for side in ("x", "y", "width", "height"))
    return left - margin, top - margin, left + width + margin, top + height + margin


def tour(studio: Studio) -> None:
    """The README's animation: a run passes, survives one crash but not two, and says why."""
    film = Film(studio)
    studio.serve()
    studio.open_run(scenario="read", tick=147)
    film.play("1. Ten peers keep three copies of every key", range(148, 152))
    film.play("1. Ten peers keep three copies of every key", [152], 0.9)
    repair = [175, 177, 186, 198, 200]
    film.play("2. A replica crashes, and the others replace its copy", repair, 0.45)
    studio.play_to(699)
    passed = f"{studio.address}/runs/{studio.run}"
    film.hold("3. The run passes the course's test", 2, studio.button("Crash a peer"))
    studio.crash_and_survive()
    film.hold("4. Crash a peer, and see whether the system survives", 3.5)
    suggestion = {"try": "FAIL REPLICAS 2 banut", "say": "Crash 2 of the 3 replicas of banut"}
    studio.page.goto(f"{passed}?tick=144&{urlencode(suggestion)}")
    crash = studio.button(suggestion["say"])
    film.hold("5. Go back, and crash two replicas", 2, crash)
    studio.crash(crash, 10)
    film.play("6. The read needs two answers, and gets one", [150, 151, 152, 156], 0.5)
    studio.play_to(160)
    why = studio.page.get_by_role("region", name="Status").get_by_role("button", name="Why?")
    film.hold("6. The read needs two answers, and gets one", 3, why.first)
    why.first.click()
    studio.await_why()
    film.hold("7. Ask why, and see the same tick without the cause", 6)
    film.save("tour")


def first_ten_minutes(studio: Studio) -> None:
    """The workbench, a peer's actions, and the explanation of a lost check."""
    page = studio.page
    studio.serve()
    studio.open_run(scenario="read", tick=140)
    studio.save("workbench")
    studio.play_to(699)
    passed = f"{studio.address}/runs/{studio.run}"
    studio.crash_and_survive()
    studio.save("survived")
    page.goto(f"{passed}?tick=144")
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "144")
    for replica in 8, 10:
        page.locator(f'[data-peer="{replica}"]').click()
        if replica == 8:
            studio.save("crash")
        studio.crash(studio.button("Crash"), replica)
    page.keyboard.press("Escape")
    studio.play_to(176)
    expect(page.locator("[data-verdict=inapplicable]", has_text="Read a key").first).to_be_visible()
    page.get_by_role("region", name="Status").get_by_role("button", name="Why?").last.click()
    studio.await_why()
    studio.save("why")


def lost_keys(studio: Studio) -> None:
    """Three neighbours on the ring crash, and take their keys with them."""
    studio.serve()
    crashes = "".join(f"AT 120 FAIL {peer}\n" for peer in (2, 5, 10))
    studio.open_run(name="read", text=f"MAX_NNB: 10\nCRUD_TEST: READ\n{crashes}", tick=149)
    expect(studio.page.get_by_text("13 of 100 keys are lost")).to_be_visible()
    studio.save("lost-keys")


def template(studio: Studio) -> None:
    """The advice for an unfinished MP1, at the moment that it names."""
    folder = shutil.copytree(ROOT / "tests/peers/cpp/blank", studio.folder / "my-mp1")
    for file in "solution/Framework.h", "unfinished/MP1Node.cpp":
        shutil.copy(ROOT / "tests/peers/cpp" / file, folder)
    studio.serve(folder)
    studio.page.set_viewport_size({"width": 1280, "height": 860})
    studio.open_run(scenario="singlefailure", node="my-mp1", tick=1)
    first = studio.page.url
    studio.button(re.compile("^Show it")).click()
    expect(studio.page).not_to_have_url(first)
    expect(studio.page.get_by_text("memberList").first).to_be_visible()
    studio.save("advice")


def own_mp2(studio: Studio) -> None:
    """A student's C++ serves a read although a replica has crashed."""
    folder = studio.folder / "my-mp2"
    for part in "solution", "own":
        shutil.copytree(ROOT / "tests/peers/cpp" / part, folder, dirs_exist_ok=True)
    studio.serve(folder)
    studio.open_run(scenario="read", node="my-mp2", tick=178)
    progress = studio.page.get_by_role("region", name="Your progress")
    expect(progress).to_contain_text("Passed", timeout=PATIENCE_MS)
    studio.save("own-mp2")


def split(studio: Studio) -> None:
    """Each side of a partition has its own value."""
    studio.serve()
    text = studio.file_of("break-a-guarantee", "split.conf").read_text("utf-8")
    studio.open_run(name="split", text=text, tick=154)
    studio.save("split")


def detector(studio: Studio) -> None:
    """The first failure detector removes a live peer."""
    studio.serve(studio.file_of("failure-detector", "detector.py"))
    text = studio.file_of("failure-detector", "cut.conf").read_text("utf-8")
    studio.open_run(name="cut", text=text, node="detector", tick=63)
    studio.save("detector")


def _open_finding(studio: Studio, node: Path, view: str, *options: str) -> None:
    studio.command("hunt", node.name, *options)
    (finding,) = studio.folder.glob("findings/*.conf")
    studio.serve(node)
    text = finding.read_text("utf-8")
    ticks = int(re.findall(r"^TICKS: (\d+)", text, re.MULTILINE)[0])
    studio.open_run(view, name=finding.stem, text=text, tick=ticks)


def store(studio: Studio) -> None:
    """A deleted key comes back."""
    node = studio.file_of("store", "store.py")
    _open_finding(studio, node, "why=violated%3Dconsistency", "--first=14")
    studio.await_why()
    studio.save("deleted-key")


def lock(studio: Studio) -> None:
    """The lock forgets its holder."""
    studio.file_of("lock", "mutex.py")
    node = studio.file_of("lock", "lock.py")
    _open_finding(studio, node, "tab=history&tick=15")
    studio.page.wait_for_timeout(3000)
    studio.save("lock")


def program(studio: Studio) -> None:
    """The others never take back a peer that has restarted."""
    studio.command("new", "program", "--example")
    studio.command("new", "program", "heartbeat")
    node = studio.folder / "heartbeat.py"
    _open_finding(studio, node, "why=violated%3Dcompleteness", "--allow=restarts")
    studio.await_why()
    studio.save("program")


def lab_report(studio: Studio) -> None:
    """The plot of "Measure in a notebook", from the tutorial's own cell."""
    text = (ROOT / "docs/tutorials/measure.md").read_text("utf-8")
    [cell] = re.findall(r"^import plotly.*?(?=^```)", text, re.DOTALL | re.MULTILINE)
    script = studio.folder / "lab.py"
    script.write_text(f"{cell}plot.write_html('lab.html')\n", "utf-8")
    subprocess.run([sys.executable, script], cwd=studio.folder, check=True)
    studio.page.set_viewport_size({"width": 800, "height": 560})
    studio.page.goto((studio.folder / "lab.html").as_uri())
    expect(studio.page.locator(".legend")).to_be_visible()
    studio.save("lab-report")


def views(studio: Studio) -> None:
    """The messages of a read, two runs side by side, and a scene of a story."""
    studio.serve()
    studio.open_run("tick=233&operation=103&tab=messages", scenario="read", tick=700)
    run = studio.run
    studio.page.wait_for_timeout(3000)
    studio.save("messages")
    branch = studio.post(f"/runs/{run}/branches", tick=140, line="FAIL 8")["id"]
    studio.post(f"/runs/{branch}/step", ticks=200)
    studio.page.goto(f"{studio.address}/compare/{run}/{branch}?tick=160")
    studio.page.wait_for_timeout(5000)
    studio.save("compare")
    studio.page.goto(f"{studio.address}/runs/{run}?story=7")
    studio.page.wait_for_timeout(6000)
    studio.save("story")


def chord(studio: Studio) -> None:
    """A lookup of the example `chord` at its end."""
    studio.serve()
    studio.open_run(scenario="chord", tick=120)
    studio.play_to(126)
    studio.save("chord")


def grade_book(studio: Studio) -> None:
    """The grade book of the two students in "Grade a class"."""
    store = (ROOT / "testcases/nodes/store.py").read_text("utf-8")
    for name, code in ("ann", store), ("bob", re.split(" *# --- stabilisation", store)[0]):
        (studio.folder / "class" / name).mkdir(parents=True)
        (studio.folder / "class" / name / "store.py").write_text(code, "utf-8")
    shutil.make_archive(str(studio.folder / "class"), "zip", studio.folder / "class")
    studio.command("grade-program", "class.zip", "--language=python", "--runs=1")
    studio.page.goto((studio.folder / "class-grades/index.html").as_uri())
    studio.page.set_viewport_size({"width": 1100, "height": 900})
    studio.save("grade-book")


def jupyter(studio: Studio) -> None:
    """The tour's dashboard in JupyterLab, after a cell has crashed a peer."""
    sys.path.insert(0, str(ROOT))
    from tests.browser.jupyter import SMALL_LAPTOP, jupyterlab

    with jupyterlab(studio.folder) as lab:
        shutil.copy(ROOT / "docs/notebooks/tour.ipynb", lab.folder)
        studio.page.set_viewport_size(SMALL_LAPTOP)
        notebook = lab.open(studio.page, "tour.ipynb")
        notebook.run(1)
        notebook.run(3)
        expect(notebook.dashboard(1).locator("[data-tolerance=survived]")).to_be_visible()
        studio.save("jupyter")


TUTORIALS = first_ten_minutes, template, own_mp2, split, detector, store, lock, program, lab_report
SCENES: dict[str, Callable[[Studio], None]] = {
    scene.__name__: scene
    for scene in (tour, *TUTORIALS, views, lost_keys, chord, grade_book, jupyter)
}

if __name__ == "__main__":
    expect.set_options(timeout=PATIENCE_MS)
    with browsing() as browser:
        for name in sys.argv[1:] or SCENES:
            with TemporaryDirectory() as folder, ExitStack() as stack:
                page = browser.new_page(viewport=SCREEN, reduced_motion="reduce")
                page.set_default_timeout(PATIENCE_MS)
                SCENES[name](Studio(page, Path(folder), stack))
                page.close()
            print(f"took {name}")
