clustd_test(NAME tst_container_updates LABEL unit SOURCES tst_container_updates.cpp LIBS clustd_config)
clustd_test(NAME tst_container_driver LABEL unit SHARDS 3 SOURCES tst_container_driver.cpp container_fixture.h LIBS clustd_config)
clustd_test(NAME tst_compose_files LABEL unit SHARDS 2 SOURCES tst_compose_files.cpp container_fixture.h LIBS clustd_config)
target_compile_definitions(${CLUSTD_TEST_PROGRAM} PRIVATE CLUSTD_FAKE_DOCKER="${CMAKE_CURRENT_SOURCE_DIR}/docker")

# The rules are compiled again, with the faults of mutation.h switchable.
set(rules_sources container.cpp rules/container_rules.cpp rules/decide.cpp rules/health.cpp)
list(TRANSFORM rules_sources PREPEND ${CMAKE_SOURCE_DIR}/clustd-core/drivers/container/)
add_executable(tst_container_model ${rules_sources} docker_model.h model_driver.h tst_container_model.cpp)
target_compile_definitions(tst_container_model PRIVATE CLUSTD_MUTATIONS)
target_include_directories(tst_container_model PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(tst_container_model PRIVATE clustd_driver_contract clustd_qt_rules clustd_warnings)
set_target_properties(tst_container_model PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests UNITY_BUILD ${CLUSTD_PCH})
add_dependencies(unit_drivers tst_container_model)
add_test(NAME tst_container_model COMMAND tst_container_model)
add_test(NAME tst_container_model_short COMMAND tst_container_model --seeds 100)
set_tests_properties(tst_container_model tst_container_model_short PROPERTIES LABELS "unit;unit/drivers/container/" TIMEOUT 600 COST 150) # They compute while the first tests wait.
clustd_everyday(TESTS tst_container_model_short TARGETS tst_container_model)
