<script lang="ts">
  /** A note that explains why the strict rubric can give more points than the official one, despite its name. */
</script>

<p class="quiet small">
  <strong>Why can Strict give more points?</strong> The strict rubric checks more, but it divides the same total into smaller
  parts. So one mistake can cost a large official check, but only a small strict check.
</p>
