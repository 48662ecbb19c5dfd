/** Loads Node's own JavaScript (net, http, stream, timers…) into a realm, over simulated bindings. */
import { isBuiltin } from 'node:module';
import { bindings, modules } from '../bindings/tables.ts';
import { completedBinding } from './binding.ts';
import { librarySource, realBinding } from './internals.ts';
import { withLateErrors } from './late-errors.ts';
import { withLateImports } from './late-imports.ts';
import { PrimordialsMaker } from './primordials.ts';
import type { Runtime } from './runtime.ts';

const moduleParameters = ['exports', 'require', 'module', 'process', 'internalBinding', 'primordials'];
const contextParameters = ['exports', 'primordials', 'privateSymbols', 'perIsolateSymbols', 'Reflect'];
const primordialsMaker = new PrimordialsMaker();

export class Library {
  readonly #runtime: Runtime;
  readonly #modules = new Map<string, { exports: unknown }>();
  readonly #bindings = new Map<string, object>();
  readonly #primordials: object;
  readonly #objectPrototype: object;
  readonly #require = (id: string): unknown => this.require(id);
  readonly #binding = (name: string): unknown => this.binding(name);

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#objectPrototype = runtime.realm.global.Object.prototype;
    this.#primordials = primordialsMaker.make(runtime.realm, (primordials, reflect) => {
      this.runForContext('primordials', primordials, reflect);
    });
  }

  /** The built-ins of the realm as they were before the program could change them. */
  get primordials(): typeof globalThis {
    return this.#primordials as typeof globalThis;
  }

  /** Runs one of the scripts that Node has for each context, and gives its exports. */
  runForContext(
    name: string,
    primordials: object = this.#primordials,
    reflect: object = this.#runtime.realm.global.Reflect,
  ): Record<string, unknown> {
    const id = `internal/per_context/${name}`;
    const exports = {};
    const run = this.#runtime.realm.compile(librarySource(id)!, contextParameters, `node:${id}`);
    run(exports, primordials, realBinding('util')['privateSymbols'], realBinding('symbols'), reflect);
    return exports;
  }

  binding<Shape = Record<string, unknown>>(name: string): Shape {
    let binding = this.#bindings.get(name);
    if (binding === undefined) {
      binding = completedBinding(this.#runtime, name, bindings[name]?.(this.#runtime) ?? {});
      this.#bindings.set(name, binding);
    }
    return binding as Shape;
  }

  /** A module as Node's library asks for it, so also an internal one. */
  require<Shape = Record<string, unknown>>(name: string): Shape {
    const id = name.startsWith('node:') ? name.slice('node:'.length) : name;
    return (this.#modules.get(id) ?? this.#load(id)).exports as Shape;
  }

  /** A module as a program asks for it; undefined if Node has none of that name. */
  builtIn(name: string): unknown {
    return isBuiltin(name) ? this.require(name) : undefined;
  }

  /** Node's own version of a module, for a replacement that changes only a part of it, or of its imports. */
  original<Shape = Record<string, unknown>>(id: string, require = this.#require, binding = this.#binding): Shape {
    return this.#run(id, require, binding).exports as Shape;
  }

  #load(id: string): { exports: unknown } {
    if (!Object.hasOwn(modules, id)) return this.#run(id);
    const module = { exports: modules[id]!(this.#runtime) };
    this.#modules.set(id, module);
    return module;
  }

  #run(id: string, require = this.#require, binding = this.#binding): { exports: unknown } {
    const { realm, process } = this.#runtime;
    const source = librarySource(id) ?? this.#runtime.refuse(`the module ${id}`);
    const module = { exports: Object.create(this.#objectPrototype) as unknown };
    this.#modules.set(id, module);
    const text = id === 'internal/errors' ? withLateErrors(source) : source;
    const run = realm.compile(text, moduleParameters, `node:${id}`);
    run(module.exports, withLateImports(this.#runtime, id, require), module, process, binding, this.#primordials);
    return module;
  }
}
