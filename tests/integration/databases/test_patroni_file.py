"""The configuration file of the program `patroni`, as people save and mistype it. These tests need no server."""

import runpy
import subprocess

import postgres
import pytest

SECRET = "hunter2"
MEMBERS = "[a]\na1 = http://127.0.0.1:1 a:5432\n[b]\nb1 = https://127.0.0.1:2/db/ [::1]:5433\n"
CLEAN = f"[settings]\nslot = x\ncatch_up = 5\nlogin = my login\n{MEMBERS}"


@pytest.fixture
def path(tmp_path):
    (tmp_path / "my login").write_text(f"noctua:{SECRET}\n")
    return tmp_path / "patroni.conf"


def read(path, text):
    path.write_bytes(text.encode())
    clusters = runpy.run_path(str(postgres.PROGRAM))["read_clusters"](str(path))
    settings = clusters["a"].settings
    members = [tuple(member) for cluster in clusters.values() for member in cluster.members]
    return settings.slot, settings.catch_up_s, settings.login, members


def refusal(path, content):
    """The region isn't in the file, so that no request is sent even if the file is accepted."""
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    done = subprocess.run([postgres.PROGRAM, "--config", path, "status", "c"], text=True, capture_output=True,
                          timeout=60, check=False)
    assert done.returncode == 1 and not done.stdout and done.stderr.count("\n") == 1, done
    assert done.stderr.startswith(str(path)) and SECRET not in done.stderr, done.stderr
    return done.stderr


@pytest.mark.parametrize("text", [
    CLEAN,
    "\ufeff" + CLEAN.replace("\n", "\r\n").replace(" = ", "\t=\t"),
    CLEAN.replace("\n", "\n  "),
    CLEAN.replace("\n", " # a comment's \"text\"\n"),
    CLEAN.replace("\n", "\t; a comment\n; another\n\n"),
    CLEAN.replace("= x", '= "x"').replace("= 5", "= '5' ; it's short").replace("my login", '"my login" # "quoted"'),
    CLEAN.replace("http://127.0.0.1:1 a:5432", '"http://127.0.0.1:1  a:5432"'),
    CLEAN.replace("[a]", "ca =\nkey = ''\nsql_login = # none\n[ a ]"),
])
def test_the_file_is_read_as_meant(path, text):
    assert read(path, text) == ("x", 5, f"noctua:{SECRET}", [("a1", "http://127.0.0.1:1", "a", "5432"),
                                                             ("b1", "https://127.0.0.1:2/db/", "::1", "5433")])


@pytest.mark.parametrize("name, value", [("a #b ;c", "'a #b ;c'"), ("a#b;c", "a#b;c"), ("it's", "it's")])
def test_a_value_may_contain_the_signs_of_comments_and_quotes(path, name, value):
    path.with_name(name).write_bytes("\ufeffnoctua:pä:ss #1\r\n".encode())
    assert read(path, CLEAN.replace("my login", value))[2] == "noctua:pä:ss #1"


@pytest.mark.parametrize("line, cure", [
    (f"slot = {SECRET}!", "line 2: slot takes 1 to 63 lower-case"),
    ("slot = Noctua", "line 2: slot takes"),
    (f"slot = {'x' * 64}", "line 2: slot takes"),
    ("slot =", "line 2: slot takes"),
    ("slot = b1", "line 2: slot is the name of a member's own slot"),
    (f'slot = "{SECRET}', "line 2: put the quotes around the whole value"),
    (f"slot = '{SECRET}' x", "line 2: put the quotes around the whole value"),
    ("catch_up = 10s", "line 2: catch_up takes a number of seconds from 1 to 3600"),
    ("catch_up = 0", "line 2: catch_up takes"),
    (f"catch_up = {'9' * 5000}", "line 2: catch_up takes"),
    (f"login = noctua:{SECRET}", "line 2: login must be the path of a file"),
    (f"sql_login = {SECRET}\0", "line 2: sql_login must be the path of a file"),
    ("login = .", "line 2: login must be the path of a file"),
    (f"ca = {SECRET}", "line 2: ca must be the path of a readable PEM file"),
    ("ca = my login", "line 2: ca must be the path of a readable PEM file"),
    ("certificate = my login", "line 2: certificate and key must be"),
    (f"key = {SECRET}", "line 2: key needs the setting certificate"),
    (f"noctua:{SECRET}", "line 2: write KEY = VALUE"),
    (f"noctua:{SECRET}==", "line 2: [settings] takes only login,"),
    ("slot = x\nslot = y", "line 3: its key is on line 2 already"),
    ("[a]", "line 3: this section exists already"),
])
def test_a_wrong_setting_is_refused_with_its_cure(path, line, cure):
    assert cure in refusal(path, f"[settings]\n{line}\n{MEMBERS}")


@pytest.mark.parametrize("value, cure", [
    (f"https://noctua:{SECRET}@db:8008 db:5432", "a login belongs in the file"),
    (f"https://db:8008 postgres:{SECRET}@db:5432", "a login belongs in the file"),
    (f"https://noctua:{SECRET} db:5432", "ports from 1 to 65535"),
    (f"https://db:8008?password={SECRET} db:5432", "write NAME ="),
    (f"https://db:8008 db:5432 {SECRET}", "write NAME ="),
    ("https://db:8008 db:65536", "ports from 1 to 65535"),
    ("https://db:0 db:5432", "ports from 1 to 65535"),
    ("https://db:8008 'db:5432'", "write NAME ="),
    ("https://db:8008 db1,db2:5432", "write NAME ="),
    ("https://db..com:8008 db:5432", "write NAME ="),
    ("https://[::1:8008 db:5432", "write NAME ="),
    ("https:// db:5432", "write NAME ="),
    ("db:8008 db:5432", "write NAME ="),
    ("http://127.0.0.1:1 db:5432", "another member has this name or URL"),
])
def test_a_wrong_member_is_refused_with_its_cure(path, value, cure):
    said = refusal(path, f"{MEMBERS}b2 = {value}\n")
    assert "line 5: " in said and cure in said


@pytest.mark.parametrize("content", [b"", SECRET.encode(), f":{SECRET}".encode(), f"a:{SECRET}\nb:c".encode(),
                                     f"a:{SECRET}".encode("utf-16")])
def test_a_login_file_has_one_user_and_password(path, content):
    path.with_name("my login").write_bytes(content)
    assert "line 4: the file of login must have one line, USER:PASSWORD" in refusal(path, CLEAN)


def test_a_client_key_must_be_usable_without_a_passphrase(path):
    def make_key(*options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj",
                        "/CN=a", "-keyout", "k", "-out", "c", *options], cwd=path.parent, capture_output=True,
                       check=True)

    text = f"[settings]\nca = c\ncertificate = c\nkey = k\n{MEMBERS}"
    make_key("-nodes")
    assert "has no section [c]" in refusal(path, text)
    make_key("-passout", f"pass:{SECRET}")
    assert "line 3: certificate and key must be" in refusal(path, text)


def test_an_invisible_character_in_a_login_is_named(path):
    path.with_name("my login").write_bytes(f"noctua:{SECRET}\u200b\n".encode())
    assert "the file of login has an invisible character" in refusal(path, CLEAN)


def test_a_file_of_the_wrong_shape_is_refused(path):
    assert "line 1: write a section's name" in refusal(path, f"login = {SECRET}\n{MEMBERS}")
    assert "line 4: another member has this name" in refusal(path, MEMBERS.replace("b1", "a1"))
    assert "line 4: write NAME =" in refusal(path, MEMBERS.replace("b1", '"b1"'))
    assert "two regions" in refusal(path, MEMBERS.partition("[b]")[0])
    assert "two regions" in refusal(path, MEMBERS.partition("b1")[0])
    assert "save it as UTF-8" in refusal(path, CLEAN.encode("utf-16"))
    assert "1 MiB" in refusal(path, MEMBERS + "#" * (1 << 20))


def test_the_shipped_example_is_valid(path):
    assert "has no section [c]" in refusal(path, postgres.PROGRAM.with_name("patroni.conf").read_bytes())
