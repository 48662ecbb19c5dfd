/** Arranges each page as its entry point is written, and prints each member once. */
import { readFileSync } from 'node:fs';
import { Converter, ReferenceType, ReflectionGroup, ReflectionKind, UnknownType } from 'typedoc';
import { MarkdownPageEvent, MarkdownTheme } from 'typedoc-plugin-markdown';
import { operationsTable } from './operations-table.mjs';
import { tidyPage } from './tidy-page.mjs';

/** The inferred types of xstate and Effect fill pages. Longer ones than this are shown by their names alone. */
const typeLengthMax = 400;

/** An object with fewer fields may equal an interface by chance. */
const namedFieldsMin = 3;

export function load(app) {
  app.renderer.defineTheme('compact', CompactTheme);
  const afterGrouping = -1_000;
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    nameObjectTypes(project);
    shortenTypes(project);
    removeInheritedMembers(project);
    turnGettersIntoProperties(project);
  });
  app.converter.on(Converter.EVENT_RESOLVE_END, groupByHeadings, afterGrouping);
  app.renderer.on(MarkdownPageEvent.END, (page) => {
    page.contents = tidyPage(page.contents);
  });
}

class CompactTheme extends MarkdownTheme {
  getRenderContext(page) {
    const context = super.getRenderContext(page);
    const { declaration, comment, someType } = context.partials;
    context.partials.signatureReturns = () => '';
    context.partials.inheritance = () => '';
    // A long union comes with a line and a bar for each of its members.
    const inOneLine = (type) => someType(type).replaceAll(/\s+/gu, ' ').replaceAll(', \\| ', ', ');
    context.partials.hierarchy = ({ isTarget, types }) =>
      isTarget ? '' : `It extends ${types.map(inOneLine).join(', ')}.`;
    context.partials.declaration = (model, options) =>
      model.name === 'shippedOperations'
        ? `${comment(model.comment, options)}\n\n${operationsTable()}`
        : declaration(model, options);
    return context;
  }
}

const fieldsOf = ({ children = [] }) => children.map(({ name, type }) => `${name}: ${String(type)}`);

/** The compiler spells out the type of a schema wherever it is used. If an interface has those fields, it is named. */
function nameObjectTypes(project) {
  for (const module of project.children) {
    const interfaces = module
      .getChildrenByKind(ReflectionKind.Interface)
      .filter((one) => fieldsOf(one).length >= namedFieldsMin);
    const nameType = (type) => {
      if (type?.type !== 'reflection') return type;
      const equal = interfaces.find((one) => fieldsOf(one).join() === fieldsOf(type.declaration).join());
      return equal === undefined ? type : ReferenceType.createResolvedReference(equal.name, equal, project);
    };
    const methods = module
      .getChildrenByKind(ReflectionKind.Class)
      .flatMap((one) => one.getChildrenByKind(ReflectionKind.Method));
    for (const { type, parameters = [] } of methods.flatMap(({ signatures }) => signatures)) {
      if (type.typeArguments !== undefined) type.typeArguments = type.typeArguments.map(nameType);
      for (const parameter of parameters) parameter.type = nameType(parameter.type);
    }
  }
}

function shortenTypes(project) {
  const kinds = ReflectionKind.CallSignature | ReflectionKind.Variable | ReflectionKind.Property;
  // Inner types come later, and are shortened first.
  for (const reflection of project.getReflectionsByKind(kinds).toReversed()) {
    const { type } = reflection;
    if (type?.type === 'reference' && String(type).length > typeLengthMax) type.typeArguments = [new UnknownType('…')];
  }
}

/** The documented types that a type extends, also through `Pick`, `Omit` and `Partial`. */
function listBases({ extendedTypes = [] }) {
  const unwrap = (type) => (['Pick', 'Omit', 'Partial'].includes(type.name) ? unwrap(type.typeArguments[0]) : type);
  return extendedTypes.flatMap((type) => unwrap(type).reflection ?? []);
}

/** An interface keeps the members of a private base, because no page has that base. */
function removeInheritedMembers(project) {
  const isRepeated = (member) => {
    const { name, type, parent, inheritedFrom } = member;
    if (parent.kindOf(ReflectionKind.Class)) {
      const isNameOfError = name === 'name' && type?.value === parent.name;
      return inheritedFrom !== undefined || isNameOfError;
    }
    return inheritedFrom !== undefined && listBases(parent).some((base) => base.getChildByName([name]) !== undefined);
  };
  for (const member of project.getReflectionsByKind(ReflectionKind.ClassMember).filter(isRepeated)) {
    project.removeReflection(member);
  }
}

/** A caller reads a getter as it reads a property. */
function turnGettersIntoProperties(project) {
  for (const accessor of project.getReflectionsByKind(ReflectionKind.Accessor)) {
    const getter = accessor.getSignature;
    Object.assign(accessor, { kind: ReflectionKind.Property, type: getter.type, comment: getter.comment });
    accessor.getSignature = undefined;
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
