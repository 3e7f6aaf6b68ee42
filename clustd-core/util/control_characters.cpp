#include "util/control_characters.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace clustd {
namespace {

struct Span
{
    char32_t first;
    char32_t last;
};

/// The general categories Cc, Cf, Zl and Zp of Unicode 15.
constexpr std::array<Span, 23> kObeyed{
    {{0x0000, 0x001f}, {0x007f, 0x009f}, {0x00ad, 0x00ad}, {0x0600, 0x0605}, {0x061c, 0x061c},
        {0x06dd, 0x06dd}, {0x070f, 0x070f}, {0x0890, 0x0891}, {0x08e2, 0x08e2}, {0x180e, 0x180e},
        {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x2064}, {0x2066, 0x206f}, {0xfeff, 0xfeff},
        {0xfff9, 0xfffb}, {0x110bd, 0x110bd}, {0x110cd, 0x110cd}, {0x13430, 0x1343f},
        {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0001, 0xe0001}, {0xe0020, 0xe007f}}};

/// How many bytes a letter has that begins with @p byte; 0: none begins so (RFC 3629, section 3).
std::size_t lengthOf(unsigned char byte)
{
    return byte < 0x80 ? 1
        : byte < 0xc2  ? 0
        : byte < 0xe0  ? 2
        : byte < 0xf0  ? 3
        : byte < 0xf5  ? 4
                       : 0;
}

} // namespace

bool isObeyed(char32_t letter)
{
    return std::any_of(kObeyed.begin(), kObeyed.end(),
        [letter](const Span &span) { return letter >= span.first && letter <= span.last; });
}

void blotOut(std::span<char> utf8)
{
    const auto byteAt = [utf8](std::size_t i) { return static_cast<unsigned char>(utf8[i]); };
    for (std::size_t i = 0; i < utf8.size();) {
        std::size_t length = lengthOf(byteAt(i));
        char32_t letter = length < 2 ? byteAt(i) : byteAt(i) & (0x7fU >> length);
        bool isWhole = length > 0 && i + length <= utf8.size();
        for (std::size_t k = 1; isWhole && k < length; ++k) {
            isWhole = (byteAt(i + k) & 0xc0U) == 0x80;
            letter = letter << 6U | (byteAt(i + k) & 0x3fU);
        }
        length = isWhole ? length : 1;
        if (!isWhole || isObeyed(letter))
            std::fill_n(utf8.begin() + static_cast<std::ptrdiff_t>(i), length, '?');
        i += length;
    }
}

} // namespace clustd
