"""Excluded tests, grouped by package and reason. All other tests must pass without skipping.

A pattern matches the end of `package.tests.module.Class.test`."""

EXCLUDED = {
    "kazoo": {
        "They test the library or its packaging, and need no server.": (
            "test_build.*", "test_exceptions.*", "test_hosts.*", "test_paths.*", "test_retry.*",
            "test_security.*", "test_threading_handler.*", "test_utils.*",
            "TestClientConstructor.*", "TestSessionCallbacks.*", "TestSequence.*"),
        "They inspect or damage the client's memory, and say nothing about the server.": (
            "KazooTreeCacheTests.test_close", "TestUnorderedXids.*"),
        "They repeat other tests with another event loop in the client.": (
            "test_eventlet_handler.*", "test_gevent_handler.*"),
        "ticketd has no SASL, read-only mode or reconfig: see docs/reference/zookeeper.md.": (
            "test_sasl.*", "TestReadOnlyMode.*", "TestReconfig.*"),
        "They expect a write within 0.1 to 0.4 s, which a busy machine cannot promise.": (
            "KazooLockingQueueTests.test_concurrent_execution",
            "KazooPatientChildrenWatcherTests.test_watch_iterations",
            "KazooPartitionerTests.test_party_of_two", "KazooPartitionerTests.test_party_expansion",
            "KazooPartitionerTests.test_more_members_than_set_items",
            "KazooPartitionerTests.test_party_session_failure",
            "KazooPartitionerTests.test_connection_loss", "KazooPartitionerTests.test_race_*"),
    },
    "tooz": {
        "They test the library or another driver, and need no server.": (
            "drivers.*", "test_etcd.*", "test_hashring.*", "test_memcache.*", "test_mysql.*",
            "test_postgresql.*", "test_utils.*", "TestHook.*",
            "FileTestPartitioner.*", "IPCTestPartitioner.*", "ZakeTestPartitioner.*",
            "TestAPI.test_connection_error_bad_host"),
        "They skip themselves, because tooz's ZooKeeper driver lacks the feature.": (
            "TestAPI.test_get_lock_locking_*", "TestAPI.test_get_shared_lock*",
            "TestAPI.test_get_lock_release_broken", "TestAPI.test_timeout",
            "TestAPI.test_watch_join_group_disappear"),
    },
}
