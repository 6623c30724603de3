import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import score  # noqa: E402


def pytest_terminal_summary(terminalreporter):
    reports = [report for reports in terminalreporter.stats.values() for report in reports
               if getattr(report, "when", None) == "call"]
    rows = [score.Row(**row) for report in sorted(reports, key=lambda report: report.location[1])
            for name, row in report.user_properties if name == "row"]
    if rows:
        terminalreporter.write_line("\n".join(["", *score.table(rows)]))
