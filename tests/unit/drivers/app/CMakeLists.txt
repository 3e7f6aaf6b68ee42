# The examples that users copy are what is tested.
add_executable(stamp_app ${CMAKE_SOURCE_DIR}/resources/examples/app/stamp.cpp)
target_link_libraries(stamp_app PRIVATE clustd::app clustd_warnings)
set_target_properties(stamp_app PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# The manual's loop as it is printed, and the same loop without its callback.
set(manual ${CMAKE_SOURCE_DIR}/docs/drivers/app.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${manual})
file(READ ${manual} page)
string(REGEX MATCH "```cpp\n(#include[^\n]*\n)*([^`]*)```" block "${page}")
string(REPLACE "\"/run/clustd/app/jobs.sock\"" "socket" loop "${CMAKE_MATCH_2}")
string(REPLACE "(socket, events)" "(socket)" bare_loop "${loop}")
file(CONFIGURE OUTPUT manual_loop.inc CONTENT "@loop@" @ONLY)
file(CONFIGURE OUTPUT manual_loop_without_callback.inc CONTENT "@bare_loop@" @ONLY)
add_executable(manual_app manual_app.cpp)
target_include_directories(manual_app PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(manual_app PRIVATE clustd::app clustd_warnings)
set_target_properties(manual_app PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

clustd_test(NAME tst_app_driver LABEL unit SOURCES tst_app_driver.cpp LIBS clustd::app clustd_config Qt6::Network DEPENDS stamp_app manual_app)

# The example as a project of its own, as others would build it: from the sources, and from what is installed.
if(CLUSTD_SANITIZER OR CLUSTD_COVERAGE)
    return() # Nobody installs such a library.
endif()
set(example --build-generator ${CMAKE_GENERATOR} --build-project stamp --build-options -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER})
add_test(NAME app_from_sources COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test ${CMAKE_SOURCE_DIR}/resources/examples/app
    ${CMAKE_CURRENT_BINARY_DIR}/from-sources ${example} -DFETCHCONTENT_SOURCE_DIR_CLUSTD=${CMAKE_SOURCE_DIR} -DFETCHCONTENT_TRY_FIND_PACKAGE_MODE=NEVER)
set(installed ${CMAKE_CURRENT_BINARY_DIR}/installed)
add_test(NAME app_install COMMAND ${CMAKE_COMMAND} --install ${CMAKE_BINARY_DIR} --component app --prefix ${installed})
add_test(NAME app_installed COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test ${CMAKE_SOURCE_DIR}/resources/examples/app
    ${CMAKE_CURRENT_BINARY_DIR}/from-installed ${example} -DCMAKE_PREFIX_PATH=${installed} -DFETCHCONTENT_FULLY_DISCONNECTED=ON)
set_tests_properties(app_install PROPERTIES FIXTURES_SETUP installed_app)
set_tests_properties(app_installed PROPERTIES FIXTURES_REQUIRED installed_app)
set_tests_properties(app_from_sources app_install app_installed PROPERTIES LABELS unit TIMEOUT 120)
