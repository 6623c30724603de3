"""The web page in headless Chromium, against real nodes. Each state that a test looks at lasts until the test ends
it: a confirm window of ten minutes, a move that waits for an approval or for copies."""

import concurrent.futures
import json
import re
import subprocess
from datetime import datetime

import pytest
import scene
from scene import HOME, NEXT

import manual  # scene has added its folder to the path
import noctua
from browser import Browser, Tab

MARKUP = "<img src=x onerror=alert(1)><b>bold</b> &amp; </script>"
DOCS = manual.section(manual.read("topics/http.md"), "The web page")

# The lowest contrast of any visible text against what lies behind it (WCAG 2.2, "contrast ratio").
LOWEST_CONTRAST = """(() => {
    const parts = (colour) => colour.match(/[\\d.]+/g).map(Number);
    const light = (colour) => parts(colour).slice(0, 3).map((c) => c / 255)
        .map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4))
        .reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
    const ground = (e) => {
        const colour = getComputedStyle(e).backgroundColor;
        return parts(colour)[3] === 0 ? ground(e.parentElement) : colour;
    };
    return Math.min(...[...document.querySelectorAll("#page *")].filter((e) => e.innerText).map((e) => {
        const [a, b] = [light(getComputedStyle(e).color), light(ground(e))];
        return Math.max(a / b, b / a);
    }));
})()"""

# The text of the table of services, after the sentence in `if_active_died` was reworded.
REWORDED_TABLE = """(async () => {
    const { serviceTable } = await import("./page/services.js");
    let answer;
    do {
        answer = await fetch("page/group");
    } while (answer.status === 202); // the node is still making the document
    const group = await answer.json();
    group.services.forEach((service) => { service.if_active_died = "reworded"; });
    return serviceTable(group.services, group.services, group, 2000).textContent;
})()"""


@pytest.fixture(scope="module")
def browser(tmp_path_factory):
    with Browser(tmp_path_factory.mktemp("page") / "browser") as browser:
        yield browser


def row(name):
    return f'.services [data-key="{name}"]:is(tr, li)'


def check_looks(tab):
    """On a desk and on a phone, by day and by night: nothing scrolls sideways, and all text can be read."""
    for width, scheme in ((400, "dark"), (1180, "light")):
        tab.show(width, scheme)
        assert tab.run("document.documentElement.scrollWidth") == width
        assert tab.run(LOWEST_CONTRAST) >= 4.5


def check_manners(tab, base):
    """The page has only read, only below its own address, and the browser has refused nothing."""
    assert tab.requests() and all(method == "GET" and url.startswith(base) for method, url in tab.requests())
    assert tab.faults() == []


def tab_to(tab, text):
    """Presses Tab until the element with this name has the focus."""
    for _ in range(40):
        tab.press("Tab")
        if tab.run("document.activeElement.ariaLabel ?? document.activeElement.innerText") == text:
            return
    raise AssertionError(f"the keyboard doesn't reach {text!r}")


def adopt_everywhere(group, name):
    group.adopt(name)
    for node in group.nodes.values():
        noctua.wait_until(lambda n=node: n.says_ok(f"/services/{name}/regions/{HOME}/active"), 60, "it is applied")


def wait_for_redraw(tab):
    shown = tab.text(".clock")
    noctua.wait_until(lambda: tab.text(".clock") != shown, 60, "the page is drawn anew")


def look_before(tab):
    tab.wait_for("h1", "All is well with all 2 services.")
    tab.wait_for(row("nocturnal"), "serves 12 copies, takes writes", "ready 2 copies", "would serve users in",
                 "+ approval")
    tab.wait_for('[data-key="Runbooks"]', "backup", "restart", "has not run yet")
    reworded = tab.run(REWORDED_TABLE)
    assert "ready" in reworded and "+ approval" in reworded and "reworded" not in reworded
    check_looks(tab)


def look_at_suspicion(tab):
    approve = f"noctuactl approve nocturnal --to {NEXT}"
    tab.wait_for("h1", f"{HOME} is down. nocturnal moves when you approve, and then serves all users in")
    tab.wait_for(".card.bad", "Waits for approval", approve, "Suspect", "confirming the outage",
                 "noctuactl veto files --for 30m")
    tab.wait_for(row("files"), "active, down", "api: status 503", "is next")
    tab.wait_for("#announcement", "moves when you approve")
    check_looks(tab)

    tab_to(tab, f"Copy {approve}")
    wait_for_redraw(tab)
    tab.browser.call("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
    tab.press("Enter")
    noctua.wait_until(lambda: tab.run("navigator.clipboard.readText()") == approve, 30, "the command is copied")

    heard = {(node["role"]["value"], node.get("name", {}).get("value"))
             for node in tab.call("Accessibility.getFullAXTree")["nodes"] if not node["ignored"]}
    assert {("heading", "Waits for approval"), ("columnheader", HOME), ("link", "files")} <= heard
    assert not {role for role, name in heard if not name} & {"button", "link", "heading", "image", "columnheader"}
    return approve


def look_during(tab):
    tab.wait_for(".chart .is-move", "Raise the copies of app", "4 of 12 ready", "usually 60 s")
    tab.wait_for(".chart .is-well", "Prove that the database takes writes")
    tab.wait_for(".chart .is-idle", "Switch the endpoints", f"Change DNS: {noctua.DOMAIN}")
    tab.wait_for(".operation", f"Failover from {HOME} to {NEXT}", "an estimate", "noctuactl cancel nocturnal")
    tab.wait_for(row("nocturnal"), "takes over")
    assert tab.run("document.querySelector('.chart .is-move .usual').offsetWidth") > 50
    check_looks(tab)


def look_at_details(tab):
    tab_to(tab, "nocturnal")
    tab.press("Enter")
    tab.wait_for('[data-key="Who sees what"]', f"{HOME} is down", "down: n1, n2, n3", f"{NEXT} is up")
    tab.wait_for('[data-key="gates"]', "gates are open", "verdict")
    tab.wait_for('[data-key="Replica set rs0"]', f"{NEXT} primary takes writes", "3 of 3 voters")
    tab.wait_for('[data-key="Capacity"]', f"{NEXT}: 12 of 12 ready")
    tab.wait_for('[data-key="History"]', f"failover from {HOME} to {NEXT}: done", "by alice")
    tab.wait_for(".chart .is-well", "Change DNS")
    assert tab.run("document.activeElement.tagName") == "H1"
    check_looks(tab)


def look_at_way_back(tab, group):
    """The second move stands beside the times of the first. Reasons hold markup."""
    group.world.region(f"{HOME}/http", "up")
    group.wait_for_health(60)
    group.ctl("switchover", "nocturnal", "--to", HOME, "--reason", MARKUP, "--yes", "--wait", "90", timeout=120)
    group.ctl("veto", "nocturnal", "--for", "1h", "--reason", MARKUP)
    tab.wait_for(".operation", f"Switchover from {NEXT} to {HOME}", "usually (the move of", MARKUP)
    for part in (".card", '[data-key="History"]', '[data-key="Timeline (UTC)"]'):
        tab.wait_for(part, MARKUP)
    assert tab.run("[...document.querySelectorAll('main :is(img, script, b)')].every((e) => e.innerText !== 'bold' && "
                   "e.tagName === 'B')")
    assert tab.run("(() => { try { document.body.innerHTML = '<b>'; } catch (e) { return e.name; } })()") == "TypeError"


def look_at_run(tab, group):
    group.ctl("run", "nocturnal", "restart", "--reason", MARKUP, "--yes")
    tab.wait_for(".card.bad", "Runbook waits", "Has the team been told?", "noctuactl runs approve")
    shown = tab.wait_for('[data-key="Runs"]', "waits for a person at step 1 of 2", "http 127.0.0.1:", MARKUP)
    assert "in-a-url" not in shown


def test_a_move_before_during_and_after(browser, tmp_path):
    """On a follower: only the leader knows the copies."""
    with scene.running_group(tmp_path) as group:
        world = group.world
        scene.apply(group, [scene.full_service(world, "advise", "1s"), scene.plain_service(world, "files")])
        scene.adopt_full_service(group)
        group.adopt("files")
        base = f"http://{group.followers()[0].http}/"
        with Tab(browser, base) as tab:
            look_before(tab)
            scene.set_room(world, 4)
            world.region(f"{HOME}/http", "status:503")
            group.ctl(*look_at_suspicion(tab).split()[1:])
            look_during(tab)
            scene.set_room(world, 12)
            tab.wait_for(".lately", f"nocturnal moved to {NEXT}")  # the summary is about the outage of `files`
            tab.wait_for(row("nocturnal"), "standby, down", "serves 12 copies, takes writes")
            tab.wait_for('[data-key="Timeline (UTC)"]', f"nocturnal moved to {NEXT} in")
            look_at_details(tab)
            check_manners(tab, base)
            look_at_way_back(tab, group)
            look_at_run(tab, group)


def test_an_earlier_move_is_not_told_below_a_countdown(browser, tmp_path):
    with scene.running_group(tmp_path) as group:
        scene.apply(group, [scene.plain_service(group.world, "files")])
        group.adopt("files")
        group.wait_for_health(60, "files")
        group.ctl("switchover", "files", "--yes", "--wait")
        with Tab(browser, f"http://{group.nodes['n3'].http}/") as tab:
            tab.wait_for(".lately", f"files moved to {NEXT}")
            group.world.region(f"{NEXT}/http", "status:503")
            tab.wait_for("h1", f"files moves to {HOME} in")
            assert tab.texts(".lately") == []


def test_without_a_quorum_and_without_the_node(browser, tmp_path):
    with scene.running_group(tmp_path) as group:
        scene.apply(group, [scene.plain_service(group.world, "files")])
        adopt_everywhere(group, "files")
        n1, n2, n3 = group.nodes.values()
        n1.kill()
        n2.kill()
        with Tab(browser, f"http://{n3.http}/") as tab:
            tab.wait_for("h1", "n3 has no quorum", "n1, n2")
            tab.wait_for(row("files"), "active, as last known", "no quorum")
            check_looks(tab)
            n3.kill()
            said = tab.wait_for(".old", "This page is", "n3 has sent nothing new since", "is down")
            noctua.wait_until(lambda: tab.text(".old") != said, 30, "the age grows")
            assert "No news from n3" in tab.run("document.title") and "files" in tab.text(".services")
            check_looks(tab)
            group.revive()
            tab.wait_for("h1", f"All is well: files serves from {HOME}.")
            noctua.wait_until(lambda: tab.texts(".old") == [], 30, "the page is new again")
            check_manners(tab, f"http://{n3.http}/")
            n3.kill()
            tab.wait_for(".old", "n3 has sent nothing new since")
            assert tab.text("h1") == "No news from n3." and "All is well" not in tab.text()


@pytest.fixture(scope="module")
def large_group(tmp_path_factory):
    """Nine nodes and twenty services. The last service may run in every region, and a veto holds it."""
    regions = [*noctua.REGIONS, *(f"ap-southeast-{n}" for n in range(1, 7))]
    with scene.running_group(tmp_path_factory.mktemp("large"), regions) as group:
        names = [f"service-{n}" for n in range(19)]
        last = "a-service-with-a-name-that-is-as-long-as-anybody-makes"
        scene.apply(group, [*(scene.plain_service(group.world, name) for name in names),
                            scene.plain_service(group.world, last, targets=regions[1:])])
        adopt_everywhere(group, last)
        group.ctl("veto", last, "--for", "1h", "--reason", "x" * 200)
        yield group, last


def test_nine_nodes_and_many_services(browser, large_group):
    group, last = large_group
    with Tab(browser, f"http://{group.nodes['n9'].http}/") as tab:
        tab.wait_for(".regions summary", f"vetoed: {last}", "not adopted: 19")
        assert len(tab.texts(".nodes li")) == 9
        check_looks(tab)
        tab_to(tab, "Filter the services")
        tab.call("Input.insertText", text="service-1")
        wait_for_redraw(tab)
        tab.call("Input.insertText", text="8")
        assert tab.texts('[data-key="found"] .services a') == ["service-18"]
        tab.run(f"location.hash = '#/{last}'")
        tab.wait_for('[data-key="Who sees what"]', "ap-southeast-6 is up", "n9")
        check_looks(tab)
        assert tab.faults() == []


def test_twenty_pages_cost_one_document(large_group):
    """The endpoint thread only copies a finished document, however many pages ask."""
    group, last = large_group
    node = group.nodes["n5"]

    def read_page(_):
        status, text, _ = node.get("/page/group", timeout=30)
        assert node.get(f"/services/{last}/regions/{HOME}/active", timeout=30)[0] == 200
        return datetime.fromisoformat(json.loads(text)["wall_at"]).timestamp() if status == 200 else None

    noctua.wait_until(lambda: read_page(0), 30, "the document is made")
    with concurrent.futures.ThreadPoolExecutor(20) as pages:
        made = sorted(set(pages.map(read_page, range(400))) - {None})
    # Twice a second; each time the node may make its own document, and get the leader's.
    assert len(made) <= 8 + 4 * (made[-1] - made[0])


def test_below_the_documented_proxy(browser, large_group, tmp_path):
    group, last = large_group
    (port,) = noctua.free_ports(1)
    (location,) = re.findall(r"^```nginx\n(.*?)^```", DOCS, re.M | re.S)
    digest = subprocess.run(["openssl", "passwd", "-apr1", "owl"], capture_output=True, text=True, check=True).stdout
    (tmp_path / "users").write_text(f"alice:{digest}")
    location = location.replace("127.0.0.1:7602", group.nodes["n2"].http)
    location = location.replace("/etc/nginx/noctua.users", str(tmp_path / "users"))
    folders = "".join(f"{kind}_temp_path {tmp_path};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (tmp_path / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {tmp_path}/nginx.pid; events {{}}\n"
        f"http {{ access_log off; {folders} server {{ listen 127.0.0.1:{port};\n{location}}} }}\n")
    nginx = noctua.Process("nginx", ["/usr/sbin/nginx", "-e", "stderr", "-c", tmp_path / "nginx.conf"],
                           tmp_path / "nginx.log")
    nginx.start()
    try:
        noctua.wait_until((tmp_path / "nginx.pid").exists, 30, "nginx listens")
        assert noctua.http_request(f"127.0.0.1:{port}", "GET", "/noctua/page/group")[0] == 401
        base = f"http://127.0.0.1:{port}/noctua/"
        with Tab(browser, f"{base}#/{last}", headers={"Authorization": "Basic YWxpY2U6b3ds"}) as tab:
            tab.wait_for('[data-key="Who sees what"]', f"{HOME} is up")
            check_manners(tab, base)
    finally:
        nginx.terminate()


def test_a_move_whose_new_region_is_down(browser, tmp_path):
    """The move waits for copies, and a person's failover is never given up."""
    with scene.running_group(tmp_path) as group:
        world = group.world
        scene.apply(group, [scene.full_service(world, "advise", "10m")])
        scene.adopt_full_service(group)
        scene.set_room(world, 4)
        group.ctl("failover", "nocturnal", "--to", NEXT, "--reason", "a test", "--yes")
        with Tab(browser, f"http://{group.followers()[0].http}/") as tab:
            tab.wait_for(".chart .course", f"{NEXT} has too few copies ready", f"Users are in {HOME}")
            world.region(f"{NEXT}/http", "status:503")
            tab.wait_for(".card.bad", "Switch waits", f"{NEXT} is down", "never gives up a person's failover")
            tab.wait_for(row("nocturnal"), "has the users", "but held")
            check_looks(tab)


def bottom_of(tab, selector):
    return tab.run(f"scrollY + document.querySelector({json.dumps(selector)}).getBoundingClientRect().bottom")


def test_an_outage_of_many_services(browser, tmp_path):
    """Eleven services wait for approval, and a pause blocks the twelfth."""
    names = [f"s{n:02}" for n in range(12)]
    approve = f"noctuactl approve --from {HOME}"
    region = f'.regions > [data-key="{HOME}"]'
    with scene.running_group(tmp_path) as group:
        scene.apply(group, [scene.plain_service(group.world, name, mode="advise", confirm="1s") for name in names])
        for name in names:
            group.adopt(name)
        group.ctl("pause", "s07", "--reason", MARKUP)
        with Tab(browser, f"http://{group.followers()[0].http}/") as tab:
            tab.wait_for(f"{region} > summary", "12 services", "paused: s07", "serves: 11")
            tab.run(f"document.querySelector('{region} > summary').focus()")
            tab.press("Enter")
            group.world.region(f"{HOME}/http", "status:503")
            tab.wait_for("h1", f"{HOME} is down: s07 is blocked, and 11 services wait for approval.")
            tab.wait_for(f"{region}[open] tbody tr:first-child", "s07", "Blocked")
            tab.press("Enter")
            assert tab.texts(f"{region}[open]") == [] and bottom_of(tab, "main") < 1600
            tab.show(400)
            assert bottom_of(tab, f'.command[data-key="{approve}"]') < 800 and bottom_of(tab, ".card.bad") < 800
            check_looks(tab)
            tab_to(tab, f"Copy {approve}")
            group.ctl(*approve.split()[1:], input=f"{HOME}\n")
            tab.wait_for(f'.regions > [data-key="{NEXT}"] > summary', "11 services")
            tab.wait_for(f"{region} > summary", "blocked: s07")
            assert tab.faults() == []
