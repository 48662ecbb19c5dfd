/** The pieces of Markdown that generated pages share. */

export const code = (text: string): string => `\`${text}\``;

/** A table, or nothing if it has no rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (row: readonly string[]): string => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/** Joins the blocks that are not empty. */
export const blocks = (...texts: readonly string[]): string => texts.filter((text) => text !== '').join('\n\n');
