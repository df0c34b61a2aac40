#!/usr/bin/python3
"""What only the Java library must survive: pools that run tasks while they wait, threads that
start slowly, and a full heap. The cases are in drivers/JavaCases.java."""

from support.compiled import java_program
from support.drivers import DRIVERS
from support.harness import ProcessTest, main
from support.libraries import output_of
from support.packages import newest
from support.tiers import tier


class Java(ProcessTest):
    def java(self) -> str:
        return "java"

    def run_case(self, name: str, *options: str) -> None:
        _, *arguments = java_program("JavaCases", DRIVERS / "JavaCases.java")
        output_of(self.java(), *options, *arguments, name, TICKETD_NODES=self.new_cluster(1)[1].url)

    def test_a_task_of_a_pool_runs_no_other_task_while_it_waits_for_any_call(self) -> None:
        self.run_case("tasks")

    def test_watching_a_lock_for_each_job_keeps_no_memory(self) -> None:
        self.run_case("watches", "-XX:+UseSerialGC")

    def test_requests_go_on_while_a_thread_for_a_deadline_or_a_renewal_is_starting(self) -> None:
        self.run_case("slowThreadStart")

    @tier("long")
    def test_ids_and_renewals_go_on_after_the_application_has_filled_the_heap(self) -> None:
        self.run_case("fullHeap", "-Xmx32m", "-XX:+UseG1GC")

    @tier("long")
    def test_renewals_go_on_after_the_heap_has_stayed_full_for_seconds(self) -> None:
        self.run_case("heapStaysFull", "-Xmx8m", "-XX:+UseSerialGC")


@tier("long")
class NewestJava(Java):
    def java(self) -> str:
        return str(newest("java"))


if __name__ == "__main__":
    main()
