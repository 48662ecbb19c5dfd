/** The files of properties that a scenario or one of its programs names under `properties`. */
import { dirname, resolve } from 'node:path';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { isModulePath, type OwnModule } from '../../kernel/user-code/modules.ts';
import { rolesReadBy } from '../../kernel/verdicts/node-states.ts';
import { nearestWord } from '../nearest-word.ts';
import { roleNamesIn } from '../needed-systems.ts';
import type { Problem } from '../problems.ts';
import { printedKindsIn, vocabularyOf, withRoles, type Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { importModules, propertiesIn } from '../roles/role-files.ts';
import { preferGivenCopy } from '../roles/second-copies.ts';
import { nodeAt, placeOf, plainValue, type SourceNode } from '../text/source.ts';
import { youngerKey } from '../top-level-keys.ts';
import { unknownKindsOf } from './observation-kinds.ts';

interface ImportRequest {
  /** The scenario's file. */
  readonly file: string;
  readonly givenRoles?: readonly RoleDefinition[];
  readonly refuseModule?: ((written: string) => string | undefined) | undefined;
  readonly refuseCode?: (path: string) => string | undefined;
}

type ExtendedRegistry =
  | { readonly kind: 'extended'; readonly registry: Registry }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** Imports a file of properties into `modules`. Returns what is wrong with it, if anything. */
export async function importProperties(
  name: string,
  root: SourceNode,
  { file, refuseModule, refuseCode }: ImportRequest,
  modules: Map<string, OwnModule>,
): Promise<string | undefined> {
  // The scenario of a stored run says under `roles` where its copy lies.
  const copy = nodeAt(root, ['roles', name]);
  const written = copy === undefined ? name : String(plainValue(copy));
  const refusal = refuseModule?.(written);
  if (refusal !== undefined) return refusal;

  const path = resolve(dirname(file), written);
  const wrong = refuseCode?.(path) ?? (await importModules([{ name, path }], modules))?.wrong;
  if (wrong !== undefined) return `${written} ${wrong}`;
  if (propertiesIn(modules.get(name)).length > 0) return undefined;
  return `${written} exports no expectation: write \`export const NAME = always('…', { on: { KIND: … } })\``;
}

/** Imports the files under a scenario's key `properties`, and adds what they export to a registry. */
export async function loadPropertyFiles(
  registry: Registry,
  root: SourceNode,
  request: ImportRequest,
): Promise<ExtendedRegistry> {
  const key = youngerKey('properties', registry);
  const listed = nodeAt(root, [key]);
  if (listed === undefined) return { kind: 'extended', registry };
  const refuse = (message: string): ExtendedRegistry => ({
    kind: 'refused',
    problems: [{ ...placeOf(root, [key]), message }],
  });

  const paths = [...new Set([plainValue(listed)].flat().map(String))];
  if (!paths.every(isModulePath)) return refuse('expected a file such as ./invariants.ts, or a list of files');

  const taken = new Map(vocabularyOf(registry, roleNamesIn(root)).properties);
  for (const path of paths) {
    const wrong = await importProperties(path, root, request, registry.modules);
    if (wrong !== undefined) return refuse(wrong);

    for (const property of propertiesIn(registry.modules.get(path))) {
      const other = taken.get(property.name);
      if (other !== undefined && other.property !== preferGivenCopy(property, request.givenRoles ?? [])) {
        return refuse(`the expectation "${property.name}" of ${path} is already defined by ${other.owner}: rename it`);
      }
      taken.set(property.name, { property, standing: 'phrase', owner: path });
    }
  }
  return { kind: 'extended', registry: withImportedProperties(registry, paths) };
}

/** A registry with the properties of exactly these files, which are among its `modules`. */
export function withImportedProperties(registry: Registry, paths: readonly string[]): Registry {
  if ((registry.propertyFiles ?? []).map(({ path }) => path).join() === paths.join()) return registry;

  const propertyFiles = paths.map((path) => {
    const exported = propertiesIn(registry.modules.get(path));
    const invariants = exported.filter(({ kind }) => kind === 'always');
    return { path, invariants, phrases: exported.filter(({ kind }) => kind !== 'always') };
  });
  return withRoles({ ...registry, propertyFiles }, (roles) => roles);
}

/** Finds the properties that could never be judged, because they name a wrong role or kind of observation. */
export function problemsOfProperties(
  { nodes, expect }: ResolvedScenario,
  available: Registry,
  root: SourceNode,
): Problem[] {
  const { propertyFiles = [], roles } = available;
  const vocabulary = vocabularyOf(available, Object.keys(nodes));
  const asked = new Set(expect.flatMap((line) => ('phrase' in line ? [line.phrase] : [])));
  const key = youngerKey('properties', available);
  const problems: Problem[] = [];

  for (const { property, standing, owner } of vocabulary.properties.values()) {
    if (standing === 'phrase' && !asked.has(property.name)) continue;
    for (const role of rolesReadBy(property)) {
      const isOfFile = propertyFiles.some(({ path }) => path === owner);
      const place = placeOf(root, [isOfFile ? key : 'roles']);
      const subject = `${owner}: the expectation "${property.name}" reads the state of "${role}"`;
      const nearest = nearestWord(role, Object.keys(nodes));
      // The property of a role may also read roles that only other scenarios have.
      const mayBeAbsent = !isOfFile && nearest === undefined && rolesReadBy(property).some((one) => one in nodes);
      if (roles.get(role)?.isProgram === true) {
        problems.push({
          ...place,
          message: `${subject}, which is a program: let it print what the expectation needs, and use \`on\``,
        });
      } else if (!roles.has(role) && !mayBeAbsent) {
        problems.push({
          ...place,
          message: `${subject}, which is no role of this scenario`,
          ...(nearest && { nearest }),
        });
      }
    }
  }

  for (const file of propertyFiles) {
    const known = {
      declared: [...available.records.keys()],
      printed: printedKindsIn(available),
      asked,
      texts: () => undefined,
    };
    for (const { message, nearest } of unknownKindsOf({ ...file, protocols: [] }, known)) {
      problems.push({ ...placeOf(root, [key]), message: `${file.path}: ${message}`, ...(nearest && { nearest }) });
    }
  }
  return problems;
}
