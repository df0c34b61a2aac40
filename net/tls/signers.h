// Checks whether a certificate authority was signed by another one.
#pragma once

#include <string>

namespace ticketd::tls {

/// Returns the name of an authority in `file` that was signed by an authority in the file
/// `signers`. Returns an empty string if there is none, or if a file cannot be read.
std::string authority_signed_by(const std::string& file, const std::string& signers);

}  // namespace ticketd::tls
