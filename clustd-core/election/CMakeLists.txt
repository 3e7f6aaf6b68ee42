# No Qt target is linked here on purpose: an #include <QTimer> in election/ does not compile.
set(election_sources
    alarm_board.cpp approvals.cpp barriers.cpp campaign.cpp clean_stop_wait.cpp cluster_members.cpp data_judge.cpp durable_gate.cpp
    election_engine.cpp engine_approvals.cpp engine_candidate.cpp engine_data.cpp engine_identity.cpp
    engine_invariants.cpp engine_master.cpp engine_members.cpp engine_memory.cpp engine_moves.cpp
    engine_recovery.cpp engine_sets.cpp engine_suspension.cpp engine_view.cpp engine_voter.cpp hand_over.cpp
    incarnation_memory.cpp join_name_reservations.cpp kept_set.cpp known_master.cpp lag_tracker.cpp last_machine.cpp
    lease.cpp local_machine.cpp move_checker.cpp move_losses.cpp naive_election.cpp naive_rules.cpp nominee.cpp outbox.cpp
    peer_table.cpp pre_voter.cpp promise.cpp recovery.cpp register_access.cpp register_election.cpp
    register_master.cpp register_rules.cpp register_transition.cpp released_incarnations.cpp replica_tracker.cpp restart_turns.cpp
    set_change.cpp status_pace.cpp step_clock.cpp succession.cpp survival.cpp texts.cpp timing.cpp transition.cpp turn_claim.cpp vote_record.cpp
    vote_tally.cpp voter_set.cpp voter_set_changer.cpp)
add_library(clustd_election STATIC ${election_sources})
target_link_libraries(clustd_election PUBLIC clustd_std PRIVATE clustd_warnings)

# The same rules with the deviations of mutation.h switchable, for the simulator alone. Never linked into a program
# that is installed.
add_library(clustd_election_mutable STATIC EXCLUDE_FROM_ALL ${election_sources})
target_compile_definitions(clustd_election_mutable PUBLIC CLUSTD_MUTATIONS=1)
target_link_libraries(clustd_election_mutable PUBLIC clustd_std PRIVATE clustd_warnings)
