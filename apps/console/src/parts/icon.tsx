const PATHS = {
  overview: "M1.5 8h3l2-5 3 10 2-5h3",
  services: "M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3",
  key: "M4 2h5l4 4v8H4zM9 2v4h4",
  folder: "M2 3h4l2 2h6v8H2z",
  members: "M2 2.5h12v4H2zM2 9.5h12v4H2zM4.5 4.5h.1M4.5 11.5h.1",
  lock: "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2",
  usage: "M3 14V9M8 14V2M13 14V6",
  access: "M8 2l5 2v4c0 3-2 5-5 6-3-1-5-3-5-6V4z",
};

export function Icon({ name }: { name: keyof typeof PATHS }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
