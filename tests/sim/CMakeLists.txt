# The simulator: the election with the deviations of mutation.h switchable, in virtual time.
add_library(clustd_sim STATIC administrator.cpp drifting_clock.h faults.cpp family_membership.cpp machine_membership.cpp membership_stories.cpp
    check_story.cpp doubt_story.cpp loss_story.cpp new_driver_story.cpp first_start_story.cpp crash_story.cpp data_safety_stories.cpp machine_storage.cpp family_sites.cpp family_suspension.cpp machine_suspension.cpp
    families.cpp family_sets.cpp family_failing.cpp family_register.cpp register_moves.cpp family_single.cpp going_on_stories.cpp judge.cpp lag_stories.cpp machine.cpp machine_host.cpp machine_policy.cpp mutations.cpp
    absent_data_stories.cpp broken_replica_stories.cpp network.cpp plan.cpp replicated_data.cpp runner.cpp scheduler.cpp service_stories.cpp shutdown_stories.cpp sim_cluster.cpp sim_register.cpp stranger.cpp
    layout_stories.cpp machine_facts.cpp single_copy_stories.cpp survival_stories.cpp turn_stories.cpp)
set_target_properties(clustd_sim PROPERTIES UNITY_BUILD ${CLUSTD_PCH} UNITY_BUILD_BATCH_SIZE 22)
target_include_directories(clustd_sim PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(clustd_sim PUBLIC clustd_policy_mutable clustd_guard Threads::Threads PRIVATE clustd_warnings clustd_crypto clustd_util clustd_qt_rules)
# Machines restart through the daemon's own storage code, which is compiled here with the mutations.
foreach(source machine_names state_file stored_state)
    target_sources(clustd_sim PRIVATE ${CMAKE_SOURCE_DIR}/clustd-core/storage/${source}.cpp)
endforeach()

# It computes for minutes, so it is worth the compiler's time.
foreach(target clustd_sim clustd_election_mutable clustd_policy_mutable)
    target_compile_options(${target} PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O2>)
endforeach()

set(CLUSTD_PCH_TARGET clustd_util_pch)
add_executable(clustd-sim main.cpp)
clustd_qt_target(clustd-sim WITHOUT_MOC)
target_link_libraries(clustd-sim PRIVATE clustd_sim Qt6::Core)

set(short_seeds 100)
set(sim_seeds 500)
set(slow_seeds 300)
if(CLUSTD_SANITIZER) # The simulator is then more than ten times slower.
    set(short_seeds 10)
    set(sim_seeds 50)
    set(slow_seeds 30)
endif()
add_test(NAME sim_short COMMAND clustd-sim --seeds ${short_seeds} --jobs 1)
add_test(NAME sim_short_membership COMMAND clustd-sim --membership --seeds ${short_seeds} --jobs 1)
add_test(NAME sim_short_suspension COMMAND clustd-sim --suspension --seeds ${short_seeds} --jobs 1)
set_tests_properties(sim_short sim_short_membership sim_short_suspension PROPERTIES LABELS sim TIMEOUT 300)
clustd_everyday(TESTS sim_short sim_short_membership sim_short_suspension TARGETS clustd-sim)

# A bounded part of what `./dev release-check` runs. Other tests wait most of the time: it
# takes what they leave of the processors, and nothing that they want.
add_test(NAME sim_seeds COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --seeds ${sim_seeds})
set_tests_properties(sim_seeds PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_register COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --register --seeds ${sim_seeds})
set_tests_properties(sim_register PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_data COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --data --seeds ${slow_seeds})
set_tests_properties(sim_data PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_membership COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --membership --seeds ${sim_seeds})
set_tests_properties(sim_membership PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_suspension COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --suspension --seeds ${slow_seeds})
set_tests_properties(sim_suspension PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_sites COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --sites --seeds ${sim_seeds})
set_tests_properties(sim_sites PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
add_test(NAME sim_hosts COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --hosts --seeds ${short_seeds})
set_tests_properties(sim_hosts PROPERTIES LABELS sim TIMEOUT 1200 RESOURCE_LOCK idle COST 900)
# Seeds that once broke a promise.
foreach(seed 11359 18169 19069 456692594 2000001022 3000002676 3000013425 3000014017 3449404801
        3892105660 4200219634 4698143576 5892106345)
    add_test(NAME sim_seed_${seed} COMMAND clustd-sim --seed ${seed})
    set_tests_properties(sim_seed_${seed} PROPERTIES LABELS sim TIMEOUT 300)
endforeach()
# Can it fail? Every deliberate change of a rule is to be caught.
if(NOT CLUSTD_SANITIZER)
    add_test(NAME sim_mutations COMMAND chrt --idle 0 $<TARGET_FILE:clustd-sim> --mutations --jobs 1)
    set_tests_properties(sim_mutations PROPERTIES LABELS sim TIMEOUT 1800 RESOURCE_LOCK idle COST 1000)
endif()
