foreach(name tst_client_limit tst_dial_slots tst_roster)
    clustd_test(NAME ${name} LABEL unit SOURCES ${name}.cpp LIBS clustd_mesh)
endforeach()
