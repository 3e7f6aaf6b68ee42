cmake_minimum_required(VERSION 4.4)
project(clustd VERSION 0.11.0 LANGUAGES CXX DESCRIPTION "Keeps a service running on exactly one of several machines")

find_package(Threads REQUIRED)
if(NOT PROJECT_IS_TOP_LEVEL)
    # Another project fetches this one for the class that its program is told by, which needs nothing else.
    add_subdirectory(clustd-core/app)
    return()
endif()

option(BUILD_TESTING "Build the tests and the benchmarks" OFF)
option(CLUSTD_PCH "Precompile the headers that every Qt target includes" ON)
option(CLUSTD_MONITOR "Build the desktop monitor (Qt Widgets, Qt Svg, QtKeychain)" ON)
option(CLUSTD_COVERAGE "Count which lines run (gcov)" OFF)
set(CLUSTD_SANITIZER "" CACHE STRING "Sanitizer list for -fsanitize, e.g. address,undefined")

# Without a preset, the build resembles that of the packages: it is optimised for size, and compiles several files as one.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set_property(CACHE CMAKE_BUILD_TYPE PROPERTY VALUE MinSizeRel)
endif()
if(NOT DEFINED CMAKE_UNITY_BUILD AND NOT BUILD_TESTING)
    set(CMAKE_UNITY_BUILD ON)
    set(CMAKE_UNITY_BUILD_BATCH_SIZE 12 CACHE STRING "The number of files that are compiled as one")
endif()
option(CMAKE_INSTALL_RPATH_USE_LINK_PATH "Let the installed programs find libraries outside the system's directories" ON)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are none, and scanned sources cannot be compiled as one.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/resources/cmake)
include(ClustdTargets)

include(CTest)
include(ClustdDependencies)
if(Qt6_VERSION VERSION_GREATER_EQUAL 6.5)
    # What Qt 6.4 lacks cannot take the place of what later versions call deprecated.
    target_compile_definitions(clustd_qt_rules INTERFACE QT_WARN_DEPRECATED_UP_TO=0x060400)
endif()

add_subdirectory(clustd-core)
add_subdirectory(clustd-daemon)
if(CLUSTD_MONITOR)
    add_subdirectory(clustd-monitor)
endif()
add_subdirectory(resources)
if(BUILD_TESTING)
    if(Qt6_VERSION VERSION_GREATER_EQUAL 6.5)
        # Later versions of QTRY_* narrow a number themselves, which g++ blames on who uses them.
        target_compile_options(Qt6::Test INTERFACE -Wno-conversion)
    endif()
    add_subdirectory(tests)
    add_subdirectory(bench)
endif()
