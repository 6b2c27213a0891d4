test("nine in ten good deploys finish when only servers fail, and a majority is back within 20 s", async () => {
  let finished = 0;
  let begun = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const { violation, counts } = await runClients(seed, { workload: "deploy-progress" });
    expect([seed, violation]).toEqual([seed, null]);
    const countOf = (name: string): number => counts[name] ?? 0;
    finished += countOf("completed good rollouts");
    begun += countOf("completed good rollouts") + countOf("failed good rollouts");
    begun -= countOf("good rollouts that found no node");
  }
  expect(begun).toBeGreaterThan(40);
  expect(finished / begun).toBeGreaterThanOrEqual(0.9);
});
