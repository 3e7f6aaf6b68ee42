foreach(name promise lease incarnation_memory vote_tally timing peer_table released_incarnations durable_gate election_engine_voter election_engine_candidate election_engine_master election_engine_memory election_engine_findings election_engine_identity election_engine_strangers naive_election register_access register_election alarm_board recovery set_change data_rules shared_settings status_rule membership_rules suspension_rules
        departure_approvals rolling_restarts switchover_checks replica_catch_up lag_limit last_machine stall_tolerance alarm_codes naive_succession recovery_alarms
        step_clock outbox vote_record cluster_members local_machine known_master replica_tracker data_judge restart_turns voter_set_changer approvals move_checker nominee status_pace pre_voter clean_stop_wait survival turn_claim)
    clustd_test(NAME tst_${name} LABEL unit SOURCES tst_${name}.cpp LIBS clustd_election)
endforeach()
