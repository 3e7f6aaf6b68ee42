# Std and POSIX only: the guard must stay small, and no Qt code runs in it.
add_library(clustd_guard STATIC
    addresses.cpp
    cgroup_kill.cpp
    runner_child.cpp
    fence_plan.cpp
    fence_run.cpp
    fencer.cpp
    fencer_rules.cpp
    guard_client.cpp
    guard_fencing.cpp
    guard_log.cpp
    guard_loop.cpp
    guard_pipe.cpp
    guard_plans.cpp
    guard_process.cpp
    guard_rules.cpp
    kill_timer.cpp
    last_resort.cpp
    lease_page.cpp
    limit_mark.cpp
    mark_scan.cpp
    memory_release.cpp
    mount_lines.cpp
    mount_users.cpp
    passed_descriptor.cpp
    plan_file.cpp
    process_scan.cpp
    realtime.cpp
    stop_commands.cpp
    unit_batch.cpp
    watchdog.cpp)
target_link_libraries(clustd_guard PUBLIC clustd_std PRIVATE clustd_warnings)
