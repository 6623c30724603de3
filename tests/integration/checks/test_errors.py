"""A region that fails a share of its requests, probed by real nodes."""

import pytest

import noctua
from sick_service import SickService

EAST, WEST = noctua.REGIONS[:2]


@pytest.mark.slow
def test_errors_move_the_service_once_the_standby_is_better(bare_group):
    group = bare_group
    with SickService() as service:
        group.wait_for_level()
        group.apply_spec(service.spec(group, "20% in 12s", confirm="8s"))
        group.adopt()
        group.wait_for_health()
        service.percent.update({EAST: 40, WEST: 40})
        noctua.wait_until(lambda: "moving won't help" in group.ctl("status").stdout, 60, "status tells of both")
        assert f"Failed probes in {EAST}: " in group.ctl("explain", "nocturnal").stdout
        assert group.service()["active"] == EAST
        service.percent[WEST] = 0
        group.wait_for_active(WEST, 120)
