// Are the network steps of a stored fence plan validated when it is decoded?

#include "guard/fence_plan.h"
#include "util/bytes.h"

#include <QTest>

using namespace clustd;
using namespace clustd::guard;

class TestPlanDecoding : public QObject
{
    Q_OBJECT

    /// Encodes a plan of one step without validation, and returns whether it can be decoded.
    static bool isDecodable(
        FencePlan::StepKind kind, const std::vector<std::string> &words, std::uint64_t port = 0)
    {
        std::string text;
        for (const std::string &word : words)
            text += word + '\0';
        std::array<std::byte, 256> bytes{};
        ByteWriter out(bytes);
        out.number(std::uint16_t{1}); // The format version precedes the number of steps.
        out.number(std::uint16_t{1});
        out.number(static_cast<std::uint32_t>(text.size()));
        out.number(static_cast<std::uint8_t>(kind));
        const bool isRequired = kind != FencePlan::StepKind::Tell;
        out.number(static_cast<std::uint8_t>(isRequired));
        out.number(std::uint32_t{0}); // The step has no arguments and no environment.
        out.number(static_cast<std::uint16_t>(text.size()));
        out.number(port);
        out.number(std::uint32_t{0}); // The step names no process.
        out.raw(std::as_bytes(std::span(text)));
        FencePlan plan;
        return FencePlan::decode(std::span(bytes).first(out.size()), plan);
    }

private Q_SLOTS:
    void aNotificationStepOfAnEarlierReleaseNeedsAnAddressAPortAndAText()
    {
        const auto kind = FencePlan::StepKind::Tell;
        QVERIFY(isDecodable(kind, {"192.0.2.1", "stopped"}, 65535));
        QVERIFY(!isDecodable(kind, {"192.0.2.1", "stopped"}, 65536));
        QVERIFY(!isDecodable(kind, {"192.0.2.1", "stopped"}, 0));
        QVERIFY(!isDecodable(kind, {"192.0.2.1", ""}, 1));
        QVERIFY(!isDecodable(kind, {"", "stopped"}, 1));
    }

    void anAddressStepNeedsAnInterfaceAndValidAddresses()
    {
        const auto kind = FencePlan::StepKind::RemoveAddress;
        QVERIFY(isDecodable(kind, {"eth0", "192.0.2.1/24", "192.0.2.2/24"}));
        QVERIFY(!isDecodable(kind, {"eth0", "192.0.2.1/24", "invalid"}));
        QVERIFY(!isDecodable(kind, {"eth0"}));
        QVERIFY(!isDecodable(kind, {"", "192.0.2.1/24"}));
    }
};

QTEST_GUILESS_MAIN(TestPlanDecoding)
#include "tst_plan_decoding.moc"
