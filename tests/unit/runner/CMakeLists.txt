clustd_test(NAME tst_remote_services LABEL unit SOURCES tst_remote_services.cpp LIBS clustd_remote clustd_runner)
clustd_test(NAME tst_service_control LABEL unit SOURCES tst_service_control.cpp LIBS clustd_runner)
clustd_test(NAME tst_admissions LABEL unit SOURCES tst_admissions.cpp LIBS clustd_runner)
clustd_test(NAME tst_notify_host LABEL unit SOURCES tst_notify_host.cpp LIBS clustd_remote clustd_runner)
