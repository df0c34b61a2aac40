// The words by which the advice recognizes titles and states.
#pragma once

#include <string>
#include <string_view>

namespace ticketd::cli {

// Parts of titles and states. A space stands for the beginning or the end of a word.
inline constexpr std::string_view kInvoiceStems =
    "invoice|rechnung|beleg|factu|fattur|faktur|doc|issue|posting|finalized|txn|emis|émis|wystaw";
inline constexpr std::string_view kNumberStems = " num|nummer|number|nr | no |#|n°|núm";
inline constexpr std::string_view kOtherNumberStems =
    " po |order|customer|client|kunde|account|phone|item|line|tax|vat "
    "|total|amount|quantity|betrag|ref|original|related";
inline constexpr std::string_view kDateStems = "date|datum|fecha|data";
inline constexpr std::string_view kOtherDateStems =
    "due|fällig|échéance|venc|scadenz|verval|paid|pay|zahl|updat|modif|void|cancel|"
    "deliver|liefer|leistung|ship|period|expect|planned|last";
// "State" alone may be part of an address.
inline constexpr std::string_view kStatusStems = "status|statut|stato |estado| état | État | etat ";
inline constexpr std::string_view kOtherStatusStems =
    "subscription|order|customer|client|deliver|ship|mail";
inline constexpr std::string_view kNotYetStems =
    " not | no | non | nicht | niet |request|pending|partial|teil";
inline constexpr std::string_view kVoidStems =
    " void| cancel| storniert| stornat| annul| anul| geannul| makul| abandon| deleted";
inline constexpr std::string_view kDraftStems = " draft| entwurf| brouillon| borrador| bozza";
inline constexpr std::string_view kYesWords[] = {" yes ", " y ",  " true ", " t ",   " 1 ",
                                                 " x ",   " ja ", " wahr ", " oui ", " si "};
inline constexpr std::string_view kNoWords[] = {" no ", " n ",    " false ",  " f ",
                                                " 0 ",  " nein ", " falsch ", " non "};
/// Whole states that never mean void. Each is between bars.
inline constexpr std::string_view kIssuedStates =
    "| open | sent | viewed | due | overdue | past due | paid | unpaid | not paid | partial "
    "| partially paid | partly paid | awaiting payment | pending | posted | approved | authorised "
    "| authorized | submitted | finalized | billed | closed | uncollectible | draft "
    "| offen | versendet | fällig | überfällig | Überfällig | bezahlt | teilbezahlt | entwurf "
    "| payée | impayée | brouillon | pagada | pendiente | borrador | pagata | bozza | betaald |";
inline constexpr std::string_view kIdTitles[] = {" id ", " uuid ", " guid ", " invoice id ",
                                                 " document id "};

/// Turns "*InvoiceID" into " invoice id ". The functions below take such words.
std::string words_of_title(std::string_view title);
bool has_stem(std::string_view words, std::string_view stems);
/// Returns true if the words say "invoice" or one of the `stems`, and nothing else. Any unknown
/// word may change their meaning, as in "date of supply".
bool says_only(std::string_view words, std::string_view stems);

}  // namespace ticketd::cli
