foreach(name tst_cbor_items tst_cbor_strict tst_connections_message tst_data_said tst_drain_message tst_every_bit tst_golden_vectors tst_mandate_end tst_membership_fields tst_voter_sets)
    clustd_test(NAME ${name} LABEL unit SOURCES ${name}.cpp LIBS clustd_wire)
endforeach()
