foreach(name tst_access_rules tst_check_choice tst_departure tst_differences tst_driver_hooks tst_host_setup tst_join_request tst_keepalived tst_own_address tst_rollout tst_secret_removal tst_service_ports tst_service_review tst_service_takeover tst_ssh_command tst_stable_address tst_unfinished tst_unit_sandbox tst_web_page tst_wrapper_unit)
    clustd_test(NAME ${name} LABEL unit SOURCES ${name}.cpp LIBS clustd_provisioning clustd_driver_postgresql clustd_driver_systemd Qt6::Network)
endforeach()
set_tests_properties(tst_rollout PROPERTIES COST 50) # It is slow, and would start last.
