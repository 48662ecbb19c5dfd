/** Removes from a rendered page what only repeats a signature, or labels a block that is plain without a label. */

/** A row such as `tolerates.crash` without a description: the row of its object shows its type. */
const undescribedInnerField = /^\| `[^`]+\.[^`]+` \|.*\| - \|\n/gmu;

/** Links lead to exported names. Nothing links to their members. */
const anchorOfMember = /<a id="[^"]+"><\/a>(?: |\n\n(?=##### ))/gu;

const needlessHeading = /^#{4,} (?:Example|Properties|Methods|Constructors?|Call Signature)\n\n/gmu;
/** Without the heading "Methods", a method stands directly below its type. */
const methodHeading = /^##### (?=\w+\(\))/gmu;
const rule = /^\*\*\*\n\n/gmu;

/** The table of fields that follows the declaration of a type or a variable. */
const fieldTable = /^#### Type Declaration\n\n((?:\|.*\n)+)\n?/gmu;

const cellsOf = (row) => row.split(/(?<!\\)\|/u).slice(1, -1);

/** The declaration shows the types of its fields, so their table needs only their descriptions. */
function keepDescriptions(_, table) {
  const [head, line, ...rows] = table.trimEnd().split('\n').map(cellsOf);
  const described = rows.filter((cells) => cells.at(-1) !== ' - ');
  if (head.at(-1) !== ' Description ' || described.length === 0) return '';
  return `${[head, line, ...described].map((cells) => `|${cells[0]}|${cells.at(-1)}|\n`).join('')}\n`;
}

export function tidyPage(text) {
  const tidied = text
    .replaceAll(anchorOfMember, '')
    .replaceAll(undescribedInnerField, '')
    .replaceAll(fieldTable, keepDescriptions)
    .replaceAll(needlessHeading, '')
    .replaceAll(rule, '')
    .replaceAll(methodHeading, '#### ');
  return `${tidied.trimEnd()}\n`;
}
