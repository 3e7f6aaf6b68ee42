clustd_test(NAME tst_unit_names LABEL unit SOURCES tst_unit_names.cpp LIBS clustd_config clustd_driver_systemd)
clustd_test(NAME tst_systemd_driver LABEL unit SOURCES tst_systemd_driver.cpp fake_systemd.h LIBS clustd_drivers clustd_driver_systemd
    clustd_guard)
clustd_test(NAME tst_freeze_obstacle LABEL unit SOURCES tst_freeze_obstacle.cpp LIBS clustd_driver_systemd)
clustd_test(NAME tst_systemd_bus LABEL unit SOURCES tst_systemd_bus.cpp fake_systemd.h LIBS clustd_driver_systemd)
clustd_test(NAME tst_systemd_timer LABEL unit SOURCES tst_systemd_timer.cpp fake_systemd.h LIBS clustd_drivers clustd_driver_systemd)
