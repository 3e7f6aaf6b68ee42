# The flags of every target, and the functions that declare tests. Nothing here is global: a target takes what it links.

add_library(clustd_warnings INTERFACE)
target_compile_options(clustd_warnings INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wold-style-cast
    -Woverloaded-virtual -Wnon-virtual-dtor -Wswitch-enum -Wformat=2)
if(CMAKE_UNITY_BUILD)
    # There every source is included, which the compiler takes for a header.
    target_compile_options(clustd_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()
if(CLUSTD_SANITIZER)
    # What the sanitizers insert makes g++ 12 see uninitialised reads of std::optional that are none.
    target_compile_options(clustd_warnings INTERFACE -fsanitize=${CLUSTD_SANITIZER} -fno-omit-frame-pointer
        $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
    # A position-independent program would relocate over 100 MB of UBSan's tables at each start.
    target_link_options(clustd_warnings INTERFACE -fsanitize=${CLUSTD_SANITIZER}
        $<$<AND:$<CXX_COMPILER_ID:GNU>,$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>>:-no-pie>)
endif()
if(CLUSTD_COVERAGE)
    target_compile_options(clustd_warnings INTERFACE --coverage -fprofile-update=atomic)
    add_library(clustd_coverage_exit OBJECT ${CMAKE_CURRENT_LIST_DIR}/coverage_exit.cpp)
    target_link_options(clustd_warnings INTERFACE --coverage LINKER:--wrap=_exit)
    target_link_libraries(clustd_warnings INTERFACE $<LINK_ONLY:$<TARGET_OBJECTS:clustd_coverage_exit>>)
endif()
if(NOT CLUSTD_SANITIZER)
    # Debian's C++ library is older than the compiler's, so each program contains its own copy. That copy stays private,
    # because Qt must not get a mixture of both.
    target_link_options(clustd_warnings INTERFACE -static-libstdc++ LINKER:--exclude-libs,libstdc++.a)
endif()
# ld.mold and ld.lld link these programs several times faster than ld.bfd. A g++ for another architecture does not find them.
find_program(CLUSTD_MOLD mold)
if(CLUSTD_MOLD AND NOT CLUSTD_FUZZ AND NOT CMAKE_CROSSCOMPILING)
    target_link_options(clustd_warnings INTERFACE -fuse-ld=mold)
    # The mold of Debian 13 cannot read the script with which g++ adds libatomic, and nothing needs that library.
    target_link_options(clustd_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()

add_library(clustd_qt_rules INTERFACE)
target_compile_definitions(clustd_qt_rules INTERFACE
    QT_NO_KEYWORDS QT_NO_FOREACH QT_NO_CAST_FROM_ASCII QT_NO_CAST_TO_ASCII
    QT_NO_NARROWING_CONVERSIONS_IN_CONNECT QT_DISABLE_DEPRECATED_BEFORE=0x060400)

# What ccache needs to store objects that use a precompiled header.
set(clustd_pch_options $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess> "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")

find_program(CLUSTD_CCACHE ccache)
if(CLUSTD_CCACHE)
    # The base folder makes one clone's objects serve another, and depend mode saves a preprocessor run per cache miss.
    # The rest lets ccache see through precompiled headers.
    # A compiler allocates millions of small objects, so it is faster with huge pages and a larger cache of free blocks.
    set(CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.tcache_count=4000
        CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
        CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CLUSTD_CCACHE})
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
        # ccache does not recognise g++ behind a script, and would then compile the headers again in each clone.
        list(INSERT CMAKE_CXX_COMPILER_LAUNCHER 1 CCACHE_COMPILERTYPE=gcc)
    endif()
endif()

# moc for the classes in the headers of a target's sources, as one source more. AUTOMOC has it read the headers of Qt and of the standard library each
# time, a tenth of a whole build, though all that it looks for stands in the header itself.
function(clustd_moc target)
    set(folder ${CMAKE_CURRENT_BINARY_DIR}/${target}_moc)
    get_target_property(sources ${target} SOURCES)
    list(TRANSFORM sources REPLACE "\\.cpp$" ".h")
    list(REMOVE_DUPLICATES sources)
    foreach(header IN LISTS sources)
        cmake_path(ABSOLUTE_PATH header OUTPUT_VARIABLE path)
        if(header MATCHES "\\.h$" AND EXISTS ${path})
            string(REPLACE / _ name ${header}.moc)
            list(APPEND headers ${path})
            list(APPEND made ${folder}/${name})
            list(APPEND commands COMMAND Qt6::moc --no-notes ${path} -o ${folder}/${name})
            string(APPEND includes "#include \"${name}\"\n")
        endif()
    endforeach()
    file(CONFIGURE OUTPUT ${folder}/all.cpp CONTENT "${includes}")
    add_custom_command(OUTPUT ${made} DEPENDS ${headers} VERBATIM ${commands})
    # As a part of the target, moc would wait until all the target's libraries are built.
    add_custom_target(${target}_run_moc DEPENDS ${made})
    add_dependencies(${target} ${target}_run_moc)
    target_sources(${target} PRIVATE ${folder}/all.cpp)
endfunction()

# The precompiled header that clustd_qt_target() uses. A directory may choose a smaller one.
set(CLUSTD_PCH_TARGET clustd_drivers_pch)

# A target with Qt: moc, the precompiled header. WITHOUT_MOC: no class in it has signals or slots.
function(clustd_qt_target target)
    target_link_libraries(${target} PRIVATE clustd_warnings clustd_qt_rules)
    if(NOT "WITHOUT_MOC" IN_LIST ARGN)
        clustd_moc(${target})
    endif()
    if(CLUSTD_PCH)
        # The header was compiled for a library, and a program's -fPIE would not fit: from 6.5 on, Qt no longer asks for -fPIC.
        target_compile_options(${target} PRIVATE $<$<VERSION_GREATER_EQUAL:${Qt6_VERSION},6.5>:-fPIC> ${clustd_pch_options} -Winvalid-pch)
        target_precompile_headers(${target} REUSE_FROM ${CLUSTD_PCH_TARGET})
        target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/clustd-core) # The header includes some of ours.
    endif()
endfunction()

# clustd_everyday(TESTS name... [TARGETS target...])
# Puts tests into the everyday suite, `./dev test`, which builds only the TARGETS named here.
function(clustd_everyday)
    cmake_parse_arguments(E "" "" "TESTS;TARGETS" ${ARGN})
    set_property(TEST ${E_TESTS} APPEND PROPERTY LABELS everyday)
    if(E_TARGETS)
        add_dependencies(everyday ${E_TARGETS})
        set_property(DIRECTORY APPEND PROPERTY CLUSTD_EVERYDAY_TARGETS ${E_TARGETS})
    endif()
endfunction()

# Lets `./dev quick` select a directory of tests, such as unit/drivers. Its tests get the label "unit/drivers/",
# and the target everyday_unit_drivers builds its everyday tests and those of its subdirectories.
function(clustd_test_directory directory)
    set_property(DIRECTORY ${directory} APPEND PROPERTY LABELS ${directory}/)
    string(REPLACE / _ target everyday_${directory})
    add_custom_target(${target})
    get_property(targets DIRECTORY ${directory} PROPERTY CLUSTD_EVERYDAY_TARGETS)
    get_property(children DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
    foreach(child IN LISTS children)
        cmake_path(RELATIVE_PATH child)
        clustd_test_directory(${child})
        string(REPLACE / _ child_target everyday_${child})
        list(APPEND targets ${child_target})
    endforeach()
    if(targets)
        add_dependencies(${target} ${targets})
    endif()
endfunction()

# clustd_test(NAME tst_x LABEL unit TIMEOUT 60 SOURCES tst_x.cpp LIBS clustd_election)
# One QtTest. A fixed TIMEOUT bounds every wait in it.
# Integration tests are in the everyday suite only with EVERYDAY. All others are in it unless they say NEEDS_SERVER.
# SLOW starts a test early, so that the suite does not end by waiting for it.
# SHARDS N spreads the functions of a slow test over N tests, NAME_1 to NAME_N, which run in parallel and start first.
# It is a program of its own or, where CLUSTD_TEST_PROGRAM names one, another name of that: see support/test_program.h.
function(clustd_test)
    cmake_parse_arguments(T "EVERYDAY;NEEDS_SERVER;SLOW" "NAME;LABEL;TIMEOUT;SHARDS" "SOURCES;LIBS;DEPENDS" ${ARGN})
    if(NOT T_TIMEOUT)
        set(T_TIMEOUT 120)
    endif()
    if(CLUSTD_SANITIZER)
        math(EXPR T_TIMEOUT "4 * ${T_TIMEOUT}")
    endif()
    set(folder ${CMAKE_BINARY_DIR}/tests)
    set(program ${T_NAME})
    if(CLUSTD_TEST_PROGRAM)
        set(program ${CLUSTD_TEST_PROGRAM})
    endif()
    if(NOT TARGET ${program})
        add_executable(${program})
        clustd_qt_target(${program} WITHOUT_MOC)
        target_include_directories(${program} PRIVATE ${CMAKE_SOURCE_DIR}/tests)
        set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${folder})
        target_compile_definitions(${program} PRIVATE CLUSTD_SOURCE_DIR="${CMAKE_SOURCE_DIR}" CLUSTD_BINARY_DIR="${CMAKE_BINARY_DIR}"
            CLUSTD_PROGRAM="${CMAKE_BINARY_DIR}/bin/clustd")
        if(CLUSTD_TEST_PROGRAM)
            target_sources(${program} PRIVATE ${CMAKE_SOURCE_DIR}/tests/support/test_program.cpp)
            # Lint looks at each file by itself, and has no such header either.
            set_target_properties(${program} PROPERTIES UNITY_BUILD ${CLUSTD_PCH} UNITY_BUILD_BATCH_SIZE 40
                UNITY_BUILD_CODE_BEFORE_INCLUDE "#include \"support/test_program.h\"")
        endif()
    endif()
    target_sources(${program} PRIVATE ${T_SOURCES})
    target_link_libraries(${program} PRIVATE ${T_LIBS} Qt6::Test)
    if(T_DEPENDS)
        add_dependencies(${program} ${T_DEPENDS})
    endif()
    foreach(source IN LISTS T_SOURCES)
        cmake_path(GET source STEM stem)
        if(source MATCHES "\\.cpp$")
            set(moc ${CMAKE_CURRENT_BINARY_DIR}/moc/${stem}.moc)
            add_custom_command(OUTPUT ${moc} DEPENDS ${source} VERBATIM COMMAND Qt6::moc ${CMAKE_CURRENT_SOURCE_DIR}/${source} -o ${moc})
            add_custom_target(${T_NAME}_moc DEPENDS ${moc}) # The program may be another folder's.
            add_dependencies(${program} ${T_NAME}_moc)
            target_include_directories(${program} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/moc)
        endif()
    endforeach()
    if(CLUSTD_TEST_PROGRAM)
        file(MAKE_DIRECTORY ${folder})
        file(CREATE_LINK ${program} ${folder}/${T_NAME} SYMBOLIC)
    endif()
    if(T_SHARDS)
        set(tests)
        foreach(shard RANGE 1 ${T_SHARDS})
            list(APPEND tests ${T_NAME}_${shard})
            add_test(NAME ${T_NAME}_${shard} COMMAND ${CMAKE_SOURCE_DIR}/.dev/run-shard ${folder}/${T_NAME} ${shard} ${T_SHARDS})
        endforeach()
    else()
        set(tests ${T_NAME})
        add_test(NAME ${T_NAME} COMMAND ${folder}/${T_NAME})
    endif()
    if(T_SHARDS OR T_SLOW)
        set_tests_properties(${tests} PROPERTIES COST 100)
    endif()
    set_tests_properties(${tests} PROPERTIES LABELS "${T_LABEL}" TIMEOUT ${T_TIMEOUT})
    if(T_EVERYDAY OR NOT (T_NEEDS_SERVER OR T_LABEL STREQUAL "integration"))
        clustd_everyday(TESTS ${tests} TARGETS ${program})
    endif()
endfunction()
