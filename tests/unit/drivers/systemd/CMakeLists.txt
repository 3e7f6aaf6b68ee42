# This is a separate program, because it links the rules with their mutations.
add_executable(tst_systemd_model tst_systemd_model.cpp)
target_include_directories(tst_systemd_model PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(tst_systemd_model PRIVATE clustd_unit_rules_mutable clustd_warnings)
set_target_properties(tst_systemd_model PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(unit_drivers tst_systemd_model)
add_test(NAME tst_systemd_model COMMAND tst_systemd_model)
set_tests_properties(tst_systemd_model PROPERTIES LABELS "unit;unit/drivers/systemd/" TIMEOUT 300)
clustd_everyday(TESTS tst_systemd_model TARGETS tst_systemd_model)

clustd_test(NAME tst_gate_drop_in LABEL unit SOURCES tst_gate_drop_in.cpp LIBS clustd_driver_systemd)
clustd_test(NAME tst_unit_names LABEL unit SOURCES tst_unit_names.cpp LIBS clustd_config clustd_driver_systemd)
clustd_test(NAME tst_systemd_driver SLOW LABEL unit SOURCES tst_systemd_driver.cpp fake_systemd.h LIBS clustd_drivers clustd_driver_systemd
    clustd_guard)
clustd_test(NAME tst_docker_unit LABEL unit SOURCES tst_docker_unit.cpp LIBS clustd_driver_systemd)
clustd_test(NAME tst_clean_up LABEL unit SOURCES tst_clean_up.cpp LIBS clustd_driver_systemd)
clustd_test(NAME tst_freeze_obstacle LABEL unit SOURCES tst_freeze_obstacle.cpp LIBS clustd_driver_systemd)
clustd_test(NAME tst_systemd_bus LABEL unit SOURCES tst_systemd_bus.cpp fake_systemd.h LIBS clustd_driver_systemd)
clustd_test(NAME tst_systemd_timer LABEL unit SOURCES tst_systemd_timer.cpp fake_systemd.h LIBS clustd_drivers clustd_driver_systemd)
