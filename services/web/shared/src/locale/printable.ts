/** Keeps text that people have entered from changing the text around it. `libs/text` has the same rule, with its reasons. */

const COMMANDS = /(?![\n\t])[\p{Cc}\p{Noncharacter_Code_Point}\u2028-\u202E\u2066-\u206F\uFFF9-\uFFFB]/gu;

/** The text with a space for each control character, and for each that reverses what follows. JSON stays valid. */
export const printable = (text: string): string => text.replace(COMMANDS, ' ');
