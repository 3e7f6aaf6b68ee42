# Real servers, replicas and faults, each machine in a network namespace. Needs root and PostgreSQL.
function(clustd_postgresql_test program) # CLASS...; they mostly wait, so each runs beside the others.
    foreach(class ${ARGN})
        set(name ${program}_${class})
        add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${program}.py ${system_test_program} ${class})
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 PROCESSORS 2 SKIP_RETURN_CODE 77 COST 700) # The longest go first
    endforeach()
endfunction()

clustd_postgresql_test(tst_pgbouncer TestPgbouncer)
clustd_postgresql_test(tst_planned_moves TestPostgresqlMoves TestRedisMoves)
clustd_postgresql_test(tst_postgresql_commits TestMissingCommits)
clustd_postgresql_test(tst_postgresql TestAsynchronous TestWitness TestSynchronous TestSynchronousWithWitness)
clustd_postgresql_test(tst_postgresql_volumes TestLateVolumes TestRestores)
clustd_postgresql_test(tst_postgresql_lag TestFirewall TestLagLimit TestMaintenance TestSiteShutdown TestStoppedReplica)
clustd_postgresql_test(tst_postgresql_neighbours TestNeighbours)
clustd_postgresql_test(tst_postgresql_shutdowns TestShutdowns)
clustd_postgresql_test(tst_postgresql_settings TestSettings)
clustd_postgresql_test(tst_postgresql_files TestFiles)
clustd_postgresql_test(tst_postgresql_safeguards TestSafeguards)
clustd_postgresql_test(tst_postgresql_repair TestRepair)
clustd_postgresql_test(tst_postgresql_origins TestOrigins)
clustd_postgresql_test(tst_postgresql_debian TestFirstStart TestCopies TestUpkeep)
clustd_postgresql_test(tst_postgresql_later TestLater)
