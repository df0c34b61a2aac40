"""Bugs in the example service."""

from .bug import Bug, Edit

BUGS = (
    Bug("counter-addition-repeated", "an addition is sent again if its reply is lost", (
        Edit("tests/counter/counter.cpp", "Effect::kNotIdempotent", "Effect::kIdempotent"),),
        ("--counter-clients", "4")),
)
