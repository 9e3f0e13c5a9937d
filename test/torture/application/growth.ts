/** Checks that processes stay level, by comparing the first and the last third of their samples. */

/** By how much each figure may rise. The limits do not depend on the run, so a longer run finds a smaller leak. */
const GROWTH_MAX = {
  /** Objects and buffers after a garbage collection, without code. A new node still fills its caches. */
  'live MB': 5,
  /** V8's young generation alone may grow by 48 MiB. */
  'resident MB': 60,
  /** The programs have about this many connections, which move to the node that leads. */
  descriptors: 45,
  /** A node's directory. The journal may get two more files of 1.5 MiB. */
  'disk MB': 4,
};

type Figure = keyof typeof GROWTH_MAX;
const FIGURES = Object.keys(GROWTH_MAX) as Figure[];

/** The memory, descriptors and disk of a process at one moment. */
export type Usage = Readonly<Record<Figure, number>>;

/** The samples of each process, by its name, the earliest first. */
export type Samples = ReadonlyMap<string, readonly Usage[]>;

/** With fewer samples, one burst could fill a whole third. */
export const SAMPLES_MIN = 15;

export function findGrowth(samples: Samples): string[] {
  return [...samples].flatMap(([name, series]) => {
    if (series.length < SAMPLES_MIN) return `${name} has only ${series.length} samples`;
    return FIGURES.flatMap((figure) => {
      const [early, late] = earlyAndLate(series, figure);
      return late - early > GROWTH_MAX[figure] ? `${name} grew from ${early} to ${late} ${figure}` : [];
    });
  });
}

export function growthTable(samples: Samples): string[] {
  const rows = [...samples].map(([name, series]) => [
    name,
    ...FIGURES.map((figure) => earlyAndLate(series, figure).join(' -> ')),
  ]);
  const limits = ['may rise by', ...FIGURES.map((figure) => String(GROWTH_MAX[figure]))];
  return [['early -> late', ...FIGURES], ...rows, limits].map((row) =>
    row.map((cell) => cell.padStart(16)).join(''),
  );
}

/** The lowest value of each third. A leak raises it, and the burst after a freeze does not. */
function earlyAndLate(series: readonly Usage[], figure: Figure): [number, number] {
  const values = series.map((usage) => Number(usage[figure].toFixed(1)));
  const third = Math.ceil(values.length / 3);
  return [Math.min(...values.slice(0, third)), Math.min(...values.slice(-third))];
}
