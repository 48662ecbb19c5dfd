/**
 * One simulated device: its energy, battery, temperature and metered link.
 *
 * Heat is a first-order RC circuit: under a power P the temperature approaches ambient + P·R, with the time constant
 * R·C. Above its throttling temperature the processor slows down, and its power falls in proportion, so an operation
 * costs the same energy.
 */
import type { DeviceFault, DeviceModel } from '../../faults/device-model.ts';
import { exp } from '../../kernel/arithmetic.ts';
import { allowanceLeft, type DeviceReading } from '../../kernel/node/device.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';

/**
 * Above the throttling temperature, speed falls linearly over `overCelsius` degrees, to the share `leastSpeed` of the
 * full speed.
 */
const throttling = { overCelsius: 5, leastSpeed: 0.25 } as const;

/** What a device has used since the run began. `busySeconds` sums the durations of its tasks. */
export type DeviceUse = WorldData['world-device-used'];

export type DeviceState = {
  /** The time up to which energy and work are accounted for. */
  settledAt: Micros;
  isOn: boolean;
  chargeJoules: number;
  celsius: number;
  /** Energy since the last step, which the next one turns into heat. */
  heatJoules: number;
  /** Each task under way, with the time that it still needs at full speed. */
  tasks: readonly (readonly [name: string, leftUs: number])[];
  /** In the order in which they began; the latest wins. */
  faults: readonly (readonly [id: string, fault: DeviceFault])[];
  use: DeviceUse;
};

export class Device {
  readonly model: DeviceModel;
  #state: DeviceState;

  /** `draw` is uniform in [0, 1), and sets the first charge. */
  constructor(model: DeviceModel, draw: number) {
    const { batteryJoules, ambientCelsius } = model;
    const { least, most } = model.charge;
    this.model = model;
    this.#state = {
      settledAt: 0,
      isOn: false,
      chargeJoules: (batteryJoules ?? 0) * (least + draw * (most - least)),
      celsius: ambientCelsius,
      heatJoules: 0,
      tasks: [],
      faults: [],
      use: { joules: 0, batteryJoules: 0, meteredBytes: 0, throttledSeconds: 0, busySeconds: 0 },
    };
  }

  #valueFromFaults<Key extends keyof DeviceFault>(key: Key): DeviceFault[Key] | undefined {
    return this.#state.faults.findLast(([, fault]) => fault[key] !== undefined)?.[1][key];
  }

  get #isMetered(): boolean {
    return this.#valueFromFaults('metered') ?? this.model.isMetered;
  }

  get #isPlugged(): boolean {
    return this.model.batteryJoules === null || (this.#valueFromFaults('plugged') ?? this.model.isPlugged);
  }

  /** The share of its full speed. It changes only in `step`. */
  get #speed(): number {
    const overCelsius = Math.max(0, this.#state.celsius - (this.model.throttleCelsius ?? Infinity));
    return 1 - (1 - throttling.leastSpeed) * Math.min(1, overCelsius / throttling.overCelsius);
  }

  get isEmpty(): boolean {
    return !this.#isPlugged && this.#state.chargeJoules === 0;
  }

  get reading(): DeviceReading {
    const { memoryBytes, batteryJoules, throttleCelsius, allowanceBytes } = this.model;
    const { chargeJoules, celsius, use } = this.#state;
    const isMetered = this.#isMetered;
    return {
      memoryBytes,
      batteryPercent: batteryJoules === null ? null : Math.floor((100 * chargeJoules) / batteryJoules),
      isPlugged: this.#isPlugged,
      headroomCelsius: throttleCelsius === null ? null : Math.floor(throttleCelsius - celsius),
      isMetered,
      allowanceBytes: isMetered && allowanceBytes !== null ? allowanceLeft(allowanceBytes, use.meteredBytes) : null,
    };
  }

  /** What charts show. */
  get gauges(): { batteryPercent: number | null; celsius: number | null; isThrottled: boolean } {
    const celsius = this.model.throttleCelsius === null ? null : Math.round(this.#state.celsius);
    return { batteryPercent: this.reading.batteryPercent, celsius, isThrottled: this.#speed < 1 };
  }

  spend(joules: number): void {
    const state = this.#state;
    state.use.joules += joules;
    state.heatJoules += joules;
    if (this.#isPlugged) return;
    const drawn = Math.min(joules, state.chargeJoules);
    state.chargeJoules -= drawn;
    state.use.batteryJoules += drawn;
  }

  /** Accounts for the energy and the metered bytes of a transfer. */
  carry(bytes: number, way: 'sendJoulesPerByte' | 'receiveJoulesPerByte'): void {
    if (!this.#state.isOn) return;
    this.spend(bytes * this.model[way]);
    if (this.#isMetered) this.#state.use.meteredBytes += bytes;
  }

  /** Accounts for the time since the last change, in which power and speed were constant. */
  #accountUntil(now: Micros): void {
    const state = this.#state;
    const speed = this.#speed;
    const { idleWatts, computeWatts, chargerWatts, batteryJoules } = this.model;
    const passedUs = now - state.settledAt;
    const seconds = passedUs / microsPerSecond;
    state.settledAt = now;
    if (this.#isPlugged) state.chargeJoules = Math.min(batteryJoules ?? 0, state.chargeJoules + chargerWatts * seconds);
    if (!state.isOn) return;
    this.spend((idleWatts + computeWatts * speed * state.tasks.length) * seconds);
    if (state.tasks.length === 0) return;
    state.use.busySeconds += seconds * state.tasks.length;
    if (speed < 1) state.use.throttledSeconds += seconds;
    state.tasks = state.tasks.map(([name, leftUs]) => [name, leftUs - passedUs * speed]);
  }

  /** Updates the temperature by the mean power of the last `stepUs`. */
  step(now: Micros, stepUs: Micros): void {
    this.#accountUntil(now);
    const state = this.#state;
    const { ambientCelsius, celsiusPerWatt, coolingUs } = this.model;
    const steadyCelsius =
      (this.#valueFromFaults('ambient') ?? ambientCelsius) +
      (celsiusPerWatt * state.heatJoules * microsPerSecond) / stepUs;
    state.celsius = steadyCelsius + (state.celsius - steadyCelsius) * exp(-stepUs / coolingUs);
    state.heatJoules = 0;
  }

  /** Switches the device on or off with its node. A device that is off draws no power, but still cools and charges. */
  turn(now: Micros, isOn: boolean): void {
    this.#accountUntil(now);
    this.#state.isOn = isOn;
    this.#state.tasks = [];
  }

  /** One of its nodes starts or stops while another one runs. The tasks whose names begin with `prefix` end. */
  endTasks(now: Micros, prefix: string): void {
    this.#accountUntil(now);
    this.#state.tasks = this.#state.tasks.filter(([name]) => !name.startsWith(prefix));
  }

  beginTask(now: Micros, name: string, durationUs: Micros): void {
    this.#accountUntil(now);
    this.#state.tasks = [...this.#state.tasks, [name, durationUs]];
  }

  /** How long a task still takes at the present speed. At 0 it has ended. */
  continueTask(now: Micros, name: string): Micros {
    this.#accountUntil(now);
    const leftUs = this.#state.tasks.find(([other]) => other === name)?.[1] ?? 0;
    if (leftUs >= 1) return Math.ceil(leftUs / this.#speed);
    this.#state.tasks = this.#state.tasks.filter(([other]) => other !== name);
    return 0;
  }

  /** Begins a fault of the device; null ends it. */
  fault(now: Micros, id: string, fault: DeviceFault | null): void {
    this.#accountUntil(now);
    const others = this.#state.faults.filter(([other]) => other !== id);
    this.#state.faults = fault === null ? others : [...others, [id, fault]];
  }

  useUntil(now: Micros): DeviceUse {
    this.#accountUntil(now);
    return { ...this.#state.use };
  }

  save(): DeviceState {
    return { ...this.#state, use: { ...this.#state.use } };
  }

  load(saved: DeviceState): void {
    this.#state = { ...saved, use: { ...saved.use } };
  }
}
