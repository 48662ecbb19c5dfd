/** Arranges each page as its entry point is written, and leaves out what only repeats a signature. */
import { readFileSync } from 'node:fs';
import { Converter, ReflectionGroup, ReflectionKind, UnknownType } from 'typedoc';
import { MarkdownPageEvent, MarkdownTheme } from 'typedoc-plugin-markdown';

/** The inferred types of xstate and Effect fill pages. Longer ones than this are shown by their names alone. */
const typeLengthMax = 400;

/** A row such as `tolerates.crash` without a description: the row of its object shows its type. */
const undescribedInnerField = /^\| `[^`]+\.[^`]+` \|.*\| - \|\n/gmu;

export function load(app) {
  app.renderer.defineTheme('compact', CompactTheme);
  const afterGrouping = -1_000;
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => shorten(project));
  app.converter.on(Converter.EVENT_RESOLVE_END, groupByHeadings, afterGrouping);
  app.renderer.on(MarkdownPageEvent.END, (page) => {
    page.contents = page.contents.replaceAll(undescribedInnerField, '');
  });
}

class CompactTheme extends MarkdownTheme {
  getRenderContext(page) {
    const context = super.getRenderContext(page);
    context.partials.signatureReturns = () => '';
    context.partials.inheritance = () => '';
    return context;
  }
}

function shorten(project) {
  const kinds = ReflectionKind.CallSignature | ReflectionKind.Variable | ReflectionKind.Property;
  // Inner types come later, and are shortened first.
  for (const reflection of project.getReflectionsByKind(kinds).toReversed()) {
    const { type } = reflection;
    if (type?.type === 'reference' && String(type).length > typeLengthMax) type.typeArguments = [new UnknownType('…')];
  }
  for (const member of project.getReflectionsByKind(ReflectionKind.ClassMember)) {
    if (!member.parent.kindOf(ReflectionKind.Class)) continue;
    const isNameOfError = member.name === 'name' && member.type?.value === member.parent.name;
    if (member.inheritedFrom !== undefined || isNameOfError) project.removeReflection(member);
  }
}

/** In an entry point, a line comment is the heading of the exports below it. */
function groupByHeadings(context) {
  // The index has the order of package.json, which the configuration has reversed.
  context.project.groups[0].children.reverse();
  for (const module of context.project.children) {
    const source = readFileSync(context.getSymbolFromReflection(module).valueDeclaration.fileName, 'utf8');
    const sections = source.split(/^\/\/ (?=.*\nexport )/mu).slice(1);
    if (sections.length === 0) continue;
    module.groups = sections.map((section) => {
      const [heading, ...statements] = section.split('\n');
      const names = statements.join(' ').match(/\w+(?=,| \})/gu);
      const group = new ReflectionGroup(heading, module);
      group.children = names.flatMap((name) => module.children.filter((child) => child.name === name));
      return group;
    });
  }
}
