#include "election/incarnation_memory.h"

#include "election/mutation.h"
#include "util/assert.h"
#include "util/bytes.h"

#include <array>

namespace clustd::election {
namespace {

/// Of the bytes. Another layout, another number: what another release remembered is not guessed at.
constexpr std::uint32_t kFormat = 2;
constexpr std::size_t kNodeIdMax = 64;

void put(ByteWriter &out, Term term)
{
    out.number(term.value());
}

void put(ByteWriter &out, Duration span)
{
    out.number(static_cast<std::uint64_t>(span.count()));
}

void put(ByteWriter &out, Instant time)
{
    put(out, time.time_since_epoch());
}

void put(ByteWriter &out, const NodeIncarnation &node)
{
    const std::string &id = node.machine.value();
    CLUSTD_ASSERT(id.size() <= kNodeIdMax);
    out.number(static_cast<std::uint8_t>(id.size()));
    out.raw(std::as_bytes(std::span(id)));
    out.number(node.incarnation.value());
}

void put(ByteWriter &out, const Promise &promise)
{
    put(out, promise.startUpUntil());
    out.number(std::uint8_t(promise.holder().has_value()));
    if (!promise.holder())
        return;
    put(out, *promise.holder());
    put(out, promise.term());
    put(out, promise.until());
}

void put(ByteWriter &out, const IncarnationMemory::Mastership &master)
{
    put(out, master.token);
    put(out, master.term);
    out.number(master.lastHeartbeat);
    put(out, master.q);
    put(out, master.lease);
}

Term takeTerm(ByteReader &in)
{
    return Term{in.number<std::uint64_t>()};
}

Duration takeSpan(ByteReader &in)
{
    return Duration(static_cast<Duration::rep>(in.number<std::uint64_t>()));
}

Instant takeTime(ByteReader &in)
{
    return Instant(takeSpan(in));
}

NodeIncarnation takeIncarnation(ByteReader &in)
{
    const std::span<const std::byte> bytes = in.raw(in.number<std::uint8_t>());
    std::string id(bytes.size(), '\0');
    for (std::size_t i = 0; i < bytes.size(); ++i)
        id[i] = std::to_integer<char>(bytes[i]);
    return {NodeId{std::move(id)}, Incarnation{in.number<std::uint64_t>()}};
}

Promise takePromise(ByteReader &in)
{
    Promise promise(takeTime(in));
    if (in.number<std::uint8_t>() != 0) {
        const NodeIncarnation holder = takeIncarnation(in);
        const Term term = takeTerm(in);
        promise.make(holder, term, takeTime(in));
    }
    return promise;
}

IncarnationMemory::Mastership takeMastership(ByteReader &in)
{
    IncarnationMemory::Mastership master;
    master.token = takeTerm(in);
    master.term = takeTerm(in);
    master.lastHeartbeat = in.number<std::uint64_t>();
    master.q = takeTime(in);
    master.lease = takeSpan(in);
    return master;
}

} // namespace

std::vector<std::byte> IncarnationMemory::encode() const
{
    std::array<std::byte, kBytesMax> buffer{};
    constexpr std::size_t kHeaderBytes = 8;
    ByteWriter out{std::span(buffer).subspan(kHeaderBytes)};
    put(out, self);
    out.number(static_cast<std::uint8_t>(unfinished));
    put(out, decided);
    put(out, term);
    put(out, set.term);
    out.number(set.n);
    put(out, promise);
    out.number(static_cast<std::uint8_t>(released.size()));
    for (const ReleasedIncarnation &one : released) {
        put(out, one.node);
        put(out, one.upTo);
    }
    out.number(std::uint8_t(master.has_value()));
    if (master)
        put(out, *master);

    ByteWriter header{std::span(buffer).first(kHeaderBytes)};
    header.number(kFormat);
    header.number(static_cast<std::uint32_t>(out.size()));
    const std::size_t size = kHeaderBytes + out.size();
    out.number(crc32(std::span(buffer).first(size)));
    CLUSTD_ASSERT(out.fits() && released.size() <= kReleasedMax);
    return {buffer.begin(), buffer.begin() + std::ptrdiff_t(kHeaderBytes + out.size())};
}

std::optional<IncarnationMemory> IncarnationMemory::decode(std::span<const std::byte> bytes)
{
    ByteReader all(bytes);
    const auto format = all.number<std::uint32_t>();
    const auto size = all.number<std::uint32_t>();
    ByteReader in(all.raw(size));
    const std::size_t checked = bytes.size() - all.left();
    if (format != kFormat || all.number<std::uint32_t>() != crc32(bytes.first(checked))
        || !all.isValid())
        return std::nullopt;

    IncarnationMemory memory;
    memory.self = takeIncarnation(in);
    const auto unfinished = in.number<std::uint8_t>();
    memory.unfinished = Unfinished(unfinished);
    memory.decided = takeTerm(in);
    memory.term = takeTerm(in);
    memory.set.term = takeTerm(in);
    memory.set.n = in.number<std::uint64_t>();
    memory.promise = takePromise(in);
    const auto released = in.number<std::uint8_t>();
    for (std::size_t i = 0; i < released && in.isValid(); ++i) {
        const NodeIncarnation node = takeIncarnation(in);
        memory.released.push_back({node, takeTerm(in)});
    }
    if (in.number<std::uint8_t>() != 0)
        memory.master = takeMastership(in);
    const bool isSound = in.isValid() && in.left() == 0 && released <= kReleasedMax
        && unfinished <= std::uint8_t(Unfinished::Mandate);
    return isSound ? std::optional(std::move(memory)) : std::nullopt;
}

std::string goOnRefusal(const IncarnationMemory &memory, const std::optional<DurableState> &stored,
    const Timing &timing)
{
    if (memory.unfinished == IncarnationMemory::Unfinished::Campaign)
        return "an election was in progress";
    if (memory.unfinished == IncarnationMemory::Unfinished::Mandate)
        return "the master's service, lease or voter set was about to change";
    if (!stored)
        return "there is no state file";
    if (stored->term < memory.term || stored->set->epoch() < memory.set)
        return "the state file is older than the last stored vote";
    if (!memory.master)
        return {};
    if (stored->term != memory.master->term || stored->votedFor != memory.self
        || stored->set->epoch() != memory.set)
        return "the state file does not match the master's current term";
    if (timing.lease != memory.master->lease)
        return "the configured lease duration changed while this machine was master";
    return {};
}

} // namespace clustd::election
