foreach(name tst_check_back_off tst_check_rules tst_crash_recovery_wait tst_failback tst_first_start tst_hand_over_back_off tst_mastership_policy)
    clustd_test(NAME ${name} LABEL unit SOURCES ${name}.cpp LIBS clustd_policy)
endforeach()
clustd_test(NAME tst_switchover_order LABEL unit SOURCES tst_switchover_order.cpp LIBS clustd_mastership)
